@import io.moorage.console.files.FilesPage
@import io.moorage.sdk.model.VolumeInfo
@import io.moorage.console.web.Href
@import io.moorage.console.web.Visit
@import io.moorage.console.web.Words
@param Visit visit
@param FilesPage.Chooser page
!{String section = page.route().equals("time") ? "Time" : "Files";}
!{var volumes = page.volumes();}
!{boolean hasVolumes = volumes.total() + page.admitting().total() > 0;}
@template.layouts.page(visit = visit, title = section, section = section, content = @`
  <div class="head">
    <div><h1>${section}</h1><p class="muted">Choose a volume.</p></div>
    @if(hasVolumes)<div class="actions">@template.parts.filter(page.route(), volumes.filter(), "Filter by name")</div>@endif
  </div>
  @if(volumes.items().isEmpty() && page.admitting().items().isEmpty())
    <div class="card">
      @template.parts.empty("volume", hasVolumes ? "No volume has such a name" : "No volumes yet", content = @`
        @if(visit.createsVolumes())Files live in volumes. <a href="volumes">Create one</a>.@else Ask an administrator for a grant.@endif
      `)
    </div>
  @elseif(!volumes.items().isEmpty())
    <ul class="choices">
      @for(VolumeInfo volume : volumes.items())
        <li>
          <a class="card" href="${Href.to(page.route(), "volume", volume.name())}">
            @template.parts.icon("volume")
            <span><strong>${volume.name()}</strong><small>${Words.count(volume.usage().entries(), "entry")} · ${Words.bytes(volume.usage().bytes())}</small></span>
          </a>
        </li>
      @endfor
    </ul>
  @endif
  @template.parts.admitting(page.admitting())
  @template.parts.pager(Href.to(page.route(), "filter", volumes.filter()), volumes.isFirst(), volumes.nextBeside(page.admitting()))
`)
