@import java.util.List
@param boolean isManaged
@param List<String> volumes
@if(!isManaged)
  <div class="banner">
    @template.parts.icon("info")
    <p>Users of this cluster are managed in Kubernetes, so each form shows what to apply. To change them here, set <code>spec.api.manageUsers</code> of the StorageCluster.</p>
  </div>
@endif
<datalist id="volume-names">@template.parts.options(volumes, "")</datalist>
