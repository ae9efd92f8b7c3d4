@param String dialog
@param String label
@param String icon
@param String kind = "plain"
<button type="button" class="${kind}" data-open="${dialog}">@template.parts.icon(icon)${label}</button>
