@import java.util.Map
@param Map<String, String> pairs
@param String noun
@param boolean isEditable
<div class="rows">
  @for(var pair : (pairs.isEmpty() ? Map.of("", "") : pairs).entrySet())
    <div class="row">
      <input name="name" value="${pair.getKey()}" placeholder="Name" aria-label="Name of the ${noun}" spellcheck="false" readonly="${!isEditable}">
      <input name="value" value="${pair.getValue()}" placeholder="Value" aria-label="Value of the ${noun}" spellcheck="false" readonly="${!isEditable}">
      @if(isEditable)@template.parts.removeRow()@endif
    </div>
  @endfor
  @if(isEditable)<button type="button" class="link" data-add-row>Add ${noun}</button>@endif
</div>
