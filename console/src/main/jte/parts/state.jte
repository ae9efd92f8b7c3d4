@import io.moorage.console.files.FileAddress
@import io.moorage.console.web.Words
@param FileAddress address
@if(address.moment().isEmpty())
  <bdi>${Words.name(address.state())}</bdi>
@else
  @template.parts.clock(address.moment())
@endif
