@import io.moorage.console.files.FileAddress
@import io.moorage.console.web.Words
@param FileAddress address
@param String section
@param String route
<nav class="crumbs" aria-label="Path">
  <a href="${route}">${section}</a>
  @for(FileAddress above : address.ancestors())
    <a href="${above.href(route)}"><bdi class="name">${Words.name(above.name())}</bdi></a>
  @endfor
</nav>
<h1><bdi class="name">${Words.name(address.name())}</bdi></h1>
