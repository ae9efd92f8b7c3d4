@import io.moorage.console.web.Href
@import io.moorage.console.web.Slice
@param Slice<String> names
@if(!names.items().isEmpty())
  <ul class="choices">
    @for(String name : names.items())
      <li>
        <a class="card" id="files-${name}" href="${Href.to("files", "volume", name)}">
          @template.parts.icon("folder")
          <span><strong>${name}</strong><small>Shared with you by its policy or ACL</small></span>
        </a>
      </li>
    @endfor
  </ul>
@endif
