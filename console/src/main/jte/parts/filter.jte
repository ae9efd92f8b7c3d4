@import gg.jte.Content
@param String route
@param String value
@param String label
@param Content content = null
<form class="filter" action="${route}" role="search">
  ${content}
  @template.parts.icon("search")
  <input type="search" name="filter" value="${value}" placeholder="${label}" aria-label="${label}" spellcheck="false" autocapitalize="off" aria-keyshortcuts="/">
</form>
