@import gg.jte.Content
@import io.moorage.api.errors.Problem
@import io.moorage.console.web.Visit
@import io.moorage.console.web.Words
@param Visit visit
@param Problem page
!{String title = switch (page.status()) {
  case 401 -> "Not signed in";
  case 403 -> "No access";
  case 404 -> "Not found";
  case 410 -> "No longer kept";
  case 429 -> "Too many requests";
  case 503 -> "Not available right now";
  default -> "That did not work";
};}
!{boolean isSignedIn = !visit.csrfToken().isEmpty();}
!{Content message = @`
  <div class="card empty">
    @template.parts.icon("alert")
    <h1>${title}</h1>
    <p>${Words.sentence(Words.name(page.getMessage()))}</p>
    <p><a class="button" href="./">${isSignedIn ? "Go to the start" : "Sign in"}</a></p>
    <small>Request ${visit.exchange().requestId()}</small>
  </div>
`;}
@if(isSignedIn)
  @template.layouts.page(visit = visit, title = title, section = "", content = message)
@else
  @template.layouts.document(visit, title, content = @`<main class="alone" id="page">${message}</main>`)
@endif
