@import io.moorage.console.signin.SignInPage
@import io.moorage.console.web.Assets
@import io.moorage.console.web.Href
@import io.moorage.console.web.Visit
@param Visit visit
@param SignInPage.Model page
@template.layouts.document(visit, "Sign in", content = @`
  <main class="alone" id="page">
    <div class="card">
      <h1 class="brand"><img src="${Assets.url("logo.svg")}" alt="" width="34" height="34">Sign in to Moorage</h1>
      @for(var issuer : page.issuers())
        <form hx-post="${Href.to("sign-in-at-issuer", "issuer", issuer.url(), "audience", issuer.audience(), "next", page.next())}" method="post">
          <input type="hidden" name="callback" value="callback" data-url>
          <button class="wide">Continue with ${issuer.url().substring("https://".length()).replaceFirst("/.*", "")}${page.issuers().size() > 1 ? " (" + issuer.prefix() + issuer.audience() + ")" : ""}</button>
        </form>
      @endfor
      @if(!page.issuers().isEmpty())<p class="or">or</p>@endif
      <form id="by-link" hx-post="sign-in-by-link" method="post"><input type="hidden" name="token"></form>
      <form hx-post="${Href.to("sign-in", "next", page.next())}" method="post">
        <label>Access key<input name="key" required autofocus autocomplete="username" spellcheck="false" autocapitalize="off"></label>
        <label>Secret key<input name="secret" type="password" required autocomplete="current-password"></label>
        <footer><button class="primary wide">Sign in</button></footer>
      </form>
    </div>
    <p class="muted">In a terminal, <code>moorage console</code> opens this page signed in.</p>
  </main>
`)
