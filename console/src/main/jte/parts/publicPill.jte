@import io.moorage.console.volumes.ListedVolume
@param ListedVolume volume
@if(volume.isPublic())<span title="Public ${volume.publicAccess()}">@template.parts.pill("Public")</span>@endif
