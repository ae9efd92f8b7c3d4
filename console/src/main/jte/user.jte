@import io.moorage.console.cluster.UsersPage
@import io.moorage.console.web.Href
@import io.moorage.console.web.Visit
@import io.moorage.console.web.Words
@import java.util.List
@param Visit visit
@param UsersPage.UserForm page
!{var user = page.user();}
@template.layouts.page(visit = visit, title = user.name(), section = "Users", content = @`
  <div class="head">
    <div>
      <nav class="crumbs" aria-label="Path"><a href="users">Users</a></nav>
      <h1>${user.name()} @template.parts.pill(user.suspended() ? "Suspended" : user.expirationTime() != null && user.expirationTime().isBefore(java.time.Instant.now()) ? "Expired" : "Active")</h1>
    </div>
    <div class="actions">@template.parts.opener("delete", "Delete", "trash")</div>
  </div>
  @template.parts.findingsCard(page.findings())
  @template.parts.userNotes(page.isManaged(), page.volumes())
  <div class="split">
    <form class="card" hx-post="${Href.to("user", "user", user.name(), "shown", UsersPage.stateOf(user))}" method="post" autocomplete="off">
      <h2>Rights</h2>
      @if(!user.describeRestrictions().isEmpty())
        <p class="muted">Restricted by: ${user.describeRestrictions()}. <code>moorage user set</code> changes that.</p>
      @endif
      @template.parts.rights(user.clusterRole(), user.grants())
      <fieldset class="rows">
        <legend>Tokens that sign in as this user</legend>
        @for(var subject : user.subjects().isEmpty() ? List.of(new io.moorage.sdk.model.UserInfo.Subject("User", "")) : user.subjects())
          <div class="row">
            <select name="kind" aria-label="Kind of the subject">@template.parts.options(List.of("User", "Group", "ServiceAccount"), subject.kind())</select>
            <input name="subject" value="${subject.name()}" placeholder="Name at the issuer" aria-label="Name of the subject" spellcheck="false">
            @template.parts.removeRow()
          </div>
        @endfor
        <button type="button" class="link" data-add-row>Add subject</button>
        @if(!page.deletionWarning().isEmpty())
          <p class="muted">Before you remove a subject: ${Words.name(page.deletionWarning())}.</p>
          <label class="switch"><input type="checkbox" name="force" value="true"><span>Remove subjects even if that widens their access</span></label>
        @endif
      </fieldset>
      <div class="fields">
        <label>Requests per second<input name="requestsPerSecond" value="${user.rateLimits().requestsPerSecond() == 0 ? "" : Long.toString(user.rateLimits().requestsPerSecond())}" placeholder="No limit"></label>
        <label>Bytes per second<input name="bytesPerSecond" value="${UsersPage.sizeText(user.rateLimits().bytesPerSecond())}" placeholder="No limit"></label>
      </div>
      <label class="switch"><input type="checkbox" name="suspended" checked="${user.suspended()}"><span>Suspended<small>All requests of the user, and of each person that it lists by name, are refused. The key is kept.</small></span></label>
      <footer><button class="primary">${page.isManaged() ? "Save user" : "Show the command"}</button></footer>
    </form>
    <section class="card">
      <h2>Access key</h2>
      <dl class="facts">
        <dt>Key</dt><dd class="code">${user.accessKeyId()}</dd>
        <dt>User since</dt><dd>@template.parts.clock(user.createdAt())</dd>
      </dl>
      <footer>@template.parts.opener("rotate", "Replace the key", "key")</footer>
    </section>
  </div>
  @template.parts.dialog(id = "rotate", title = "Replace the access key", action = Href.to("user-key", "user", user.name(), "shown", UsersPage.stateOf(user)), submit = page.isManaged() ? "Replace" : "Show the command", content = @`
    <p>The former key works for the user's grace period, by default 24 hours. Logins and shared links that were made with it end then. Keys that were replaced earlier keep their own end. You cannot undo this.</p>
    <label class="switch"><input type="checkbox" name="revoke"><span>End the former key now<small>For a key or a login in the wrong hands. All earlier keys end too, and programs that use one are refused until they have the new one.</small></span></label>
  `)
  @template.parts.dialog(id = "delete", title = "Delete user", action = Href.to("user-delete", "user", user.name(), "shown", UsersPage.stateOf(user)), submit = "Delete", kind = "destroy", content = @`
    <p>Its key, its logins and its shared links stop working within seconds. Its files stay. You cannot undo this: a new user of this name gets another key.</p>
    @if(!page.deletionWarning().isEmpty())
      <div class="banner bad" role="alert"><p>Before you delete it: ${Words.name(page.deletionWarning())}.${user.suspended() ? " The logins, sessions, links and webhooks that the suspension has ended stay ended." : ""}</p></div>
      <input type="hidden" name="force" value="true">
    @endif
    @template.parts.confirmField(user.name())
  `)
`)
