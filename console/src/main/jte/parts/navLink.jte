@param String label
@param String icon
@param String href
@param String section
<a href="${href}" aria-current="${label.equals(section) ? "page" : null}">@template.parts.icon(icon)<span>${label}</span></a>
