@import io.moorage.console.volumes.VolumePage
@import io.moorage.console.web.Href
@import io.moorage.console.web.Visit
@param Visit visit
@param VolumePage.Editor page
@template.layouts.volumeTab(visit, page.volume(), "manifest", content = @`
  <form class="card" hx-post="${Href.to("manifest", "volume", page.volume().name(), "generation", Long.toString(page.generation()))}" method="post" autocomplete="off">
    <label>Spec of the Volume
      <small>Every setting, as Kubernetes has it. <code>kubectl explain volume.spec</code> describes the fields.</small>
      <textarea name="text" rows="22" spellcheck="false" required>${page.text()}</textarea>
    </label>
    <footer><p class="muted">Nothing is saved if the spec has changed meanwhile.</p><button class="primary">Save spec</button></footer>
  </form>
`)
