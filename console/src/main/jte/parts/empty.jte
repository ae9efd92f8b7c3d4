@import gg.jte.Content
@param String icon
@param String title
@param Content content
<div class="empty">
  @template.parts.icon(icon)
  <p class="title">${title}</p>
  <p>${content}</p>
</div>
