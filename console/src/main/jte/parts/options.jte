@import java.util.List
@param List<String> choices
@param String chosen
@for(String choice : choices)<option selected="${choice.equals(chosen)}">${choice}</option>@endfor
