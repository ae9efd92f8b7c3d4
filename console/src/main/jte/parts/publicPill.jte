@import io.moorage.sdk.model.VolumeInfo
@param VolumeInfo volume
@if(volume.isPublic())<span title="Public ${volume.publicAccess()}">@template.parts.pill("Public")</span>@endif
