@import io.moorage.console.files.FileAddress
@import io.moorage.sdk.model.VolumeInfo
@param FileAddress address
@param VolumeInfo volume
@param String version = ""
@template.parts.dialog(id = "rename", title = "Rename or move", action = address.href("rename", "version", version), submit = "Rename", content = @`
  <label>New path in ${address.volume()}<input name="to" required value="${address.path()}" spellcheck="false"></label>
`)
@template.parts.deleteDialog("delete", address.isDirectory() ? "folder with all its files" : "file", address.name(), address.href("delete", "version", version), io.moorage.console.volumes.VolumeFacts.afterDeletion(volume))
