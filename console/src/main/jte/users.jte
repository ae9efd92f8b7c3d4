@import io.moorage.console.cluster.UsersPage
@import io.moorage.console.web.Href
@import io.moorage.console.web.Visit
@import io.moorage.console.web.Words
@import java.util.List
@param Visit visit
@param UsersPage.UserList page
!{var users = page.users();}
@template.layouts.page(visit = visit, title = "Users", section = "Users", content = @`
  <div class="head">
    <div><h1>Users</h1><p class="muted">One set of rules decides for files, S3 and keys.</p></div>
    <div class="actions">
      @template.parts.filter("users", users.filter(), "Filter by name")
      @template.parts.opener("create", "Create user", "plus", "primary")
    </div>
  </div>
  @template.parts.userNotes(page.isManaged(), page.volumes())
  <div class="stack">
    <div class="card table">
      @if(users.items().isEmpty())
        @template.parts.empty("user", "No user has such a name", content = @`<a href="users">Show all users</a>`)
      @else
        <table>
          <thead><tr><th>Name</th><th>Role</th><th>Grants</th><th class="wide-only">Access key</th></tr></thead>
          <tbody>
            @for(var user : users.items())
              <tr>
                <td><a class="entry" href="${Href.to("user", "user", user.name())}">@template.parts.icon("user")${user.name()} @if(user.suspended())@template.parts.pill("suspended")@endif</a></td>
                <td class="${user.clusterRole().equals("None") ? "muted" : "plain"}">${user.clusterRole()}</td>
                <td class="grow">@for(var grant : user.grants())<bdi class="name code grant">${Words.name(grant.text())}</bdi> @else<span class="muted">${user.clusterRole().equals("Admin") ? "Everything, by the role" : user.policy() != null ? "By its policy" : "None"}</span>@endfor@if(!user.describeRestrictions().isEmpty()) <span class="muted">(${user.describeRestrictions()})</span>@endif</td>
                <td class="wide-only code muted">${user.accessKeyId()}</td>
              </tr>
            @endfor
          </tbody>
        </table>
      @endif
      @template.parts.pager(Href.to("users", "filter", users.filter()), users.isFirst(), users.next())
    </div>

    <form class="card" action="users#why" id="why">
      <h2>Why may a user do that?</h2>
      <div class="question">
        <label>User<input name="who" value="${visit.param("who")}" list="user-names" required spellcheck="false" autocapitalize="off"></label>
        <label>Action<select name="action">@template.parts.options(List.of("read", "write", "admin"), visit.param("action"))</select></label>
        <label>Volume<input name="volume" value="${visit.param("volume")}" list="volume-names" required spellcheck="false" autocapitalize="off"></label>
        <label>Path<input name="key" value="${visit.param("key")}" placeholder="All of it" spellcheck="false" autocapitalize="off"></label>
        <button>Check</button>
      </div>
      <datalist id="user-names"><option>anonymous</option>@for(var user : users.items())<option>${user.name()}</option>@endfor</datalist>
      @if(page.verdict() != null)
        <div class="banner ${page.verdict().allowed() ? "good" : page.verdict().partly() ? "warn" : "bad"}" role="status">
          @template.parts.icon(page.verdict().allowed() ? "check" : page.verdict().partly() ? "alert" : "close")
          <p><strong>${page.verdict().allowed() ? "Allowed" : page.verdict().partly() ? "Partly allowed" : "Denied"}:</strong> ${Words.name(page.verdict().rule())}@if(!page.verdict().publicAccess().isEmpty()). The volume is public: ${page.verdict().publicAccess()}@endif</p>
          <a class="button" href="${Href.to("policy", "volume", visit.param("volume"))}">Policy of the volume</a>
        </div>
      @elseif(!page.verdictProblem().isEmpty())
        <p class="error" role="alert">${Words.sentence(page.verdictProblem())}</p>
      @endif
    </form>

    <form class="card finding" action="policy">
      <div><h2>Policies</h2><p class="muted">A volume's policy allows or denies single actions, also to requests without credentials.</p></div>
      <div class="row"><input name="volume" list="volume-names" required placeholder="Volume" aria-label="Volume of the policy" spellcheck="false"><button>Open</button></div>
    </form>
  </div>
  @template.parts.dialog(id = "create", title = "Create a user", action = "user-create", submit = page.isManaged() ? "Create" : "Show the manifest", content = @`
    <label>Name<input name="name" required maxlength="63" spellcheck="false" autocapitalize="off"></label>
    @template.parts.rights("None", List.of())
  `)
`)
