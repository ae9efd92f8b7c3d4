@import io.moorage.console.web.Href
@param String first
@param boolean isFirst
@param String next
@if(!isFirst || !next.isEmpty())
  <nav class="pager" aria-label="Pages">
    @if(!isFirst)<a class="button" href="${first}">First page</a>@endif
    @if(!next.isEmpty())<a class="button" href="${Href.to(first, "after", next)}" rel="next">Next page</a>@endif
  </nav>
@endif
