@import io.moorage.console.cluster.UsersPage
@import java.util.List
@param String role
@param List<io.moorage.sdk.model.UserInfo.Grant> grants
<label>Cluster role
  <select name="clusterRole">@template.parts.options(List.of("None", "Metrics", "Viewer", "Operator", "Admin"), role)</select>
  <small>Viewer sees the cluster, and Operator runs it. Only Admin includes data and users.</small>
</label>
<fieldset class="rows">
  <legend>Grants</legend>
  @for(var grant : grants.isEmpty() ? List.of(new io.moorage.sdk.model.UserInfo.Grant("", "", "ReadOnly")) : grants)
    <div class="row">
      <input name="grantVolume" value="${grant.volume()}" list="volume-names" placeholder="Volume, or *" aria-label="Volume of the grant" spellcheck="false">
      <input name="grantPrefix" value="${grant.prefix()}" placeholder="Prefix (optional)" aria-label="Prefix of the grant" spellcheck="false">
      <select name="grantAccess" aria-label="Access of the grant">@template.parts.options(List.of("ReadOnly", "ReadWrite", "Admin", "Owner"), grant.access())</select>
      @template.parts.removeRow()
    </div>
  @endfor
  <button type="button" class="link" data-add-row>Add grant</button>
</fieldset>
