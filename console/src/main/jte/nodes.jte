@import io.moorage.sdk.model.NodeStatus
@import io.moorage.console.cluster.NodesPage
@import io.moorage.console.web.Href
@import io.moorage.console.web.Visit
@import io.moorage.console.web.Words
@param Visit visit
@param NodesPage page
!{boolean operates = visit.offers("POST /storage/nodes") && !page.isOneProcess();}
@template.layouts.page(visit = visit, title = "Nodes", section = "Nodes", content = @`
  <div id="live" data-live="nodes">
    <div class="head">
      <div><h1>Nodes</h1><p class="muted">${Words.count(page.groups().size(), "group")} on ${Words.count(page.nodes().size(), "storage node")}. ${page.isOneProcess() ? "This server is one process, and keeps one copy. More nodes need a cluster." : "A group keeps working while most of its replicas do."}</p></div>
      @if(operates)<div class="actions"><button type="button" id="add-node" class="primary" data-open="add">@template.parts.icon("plus")Add node</button></div>@endif
    </div>
    @template.parts.findingsCard(page.findings())
    <div class="card scroll" id="matrix" tabindex="0" role="region" aria-label="Replicas of the groups on the nodes">
      <table class="matrix">
        <thead>
          <tr>
            <th>Node</th>
            <th>Disk</th>
            @for(var group : page.groups())
              <th class="group" title="Group ${group.id()}"><span class="code">${group.id().substring(0, 8)}</span><small>${Words.count(group.volumes(), "volume")} · ${Words.bytes(group.storedBytes())}</small></th>
            @endfor
            @if(operates)<th><span class="unseen">Actions</span></th>@endif
          </tr>
        </thead>
        <tbody>
          @for(NodeStatus node : page.nodes())
            <tr>
              <th scope="row">
                ${node.name()} @template.parts.pill(node.state())
                @if(!node.maintenance().equals("none"))@template.parts.pill(node.maintenance())@endif
                <small>${node.answers() ? (node.zone().isEmpty() ? "" : node.zone() + " · ") + node.version() : "Does not answer"}</small>
              </th>
              <td class="disk">
                @if(node.answers())
                  @template.parts.meter(node.usedBytes(), node.capacityBytes(), "Used disk space of " + node.name())
                  <small>${Words.bytes(node.freeBytes())} free of ${Words.bytes(node.capacityBytes())}${node.reclaimableBytes() < 1 << 20 ? "" : ", " + Words.bytes(node.reclaimableBytes()) + " to be freed"}</small>
                  @if(node.verifiedAt() != null)<small>Oldest data verified ${Words.ago(node.verifiedAt().toString())}</small>@endif
                @endif
              </td>
              @for(var group : page.groups())
                <td class="group">
                  @for(var replica : io.moorage.console.cluster.NodesPage.on(group, node))
                    !{boolean leads = replica.role().equals("leader");}
                    <span class="replica ${leads ? "leader" : Words.tone(replica.state())}" title="${replica.reason()}">
                      ${leads ? "Leader" : replica.state().equals("ready") ? "Follower" : Words.sentence(replica.state()).replace(".", "")}
                      <small>
                        @if(replica.state().equals("unreachable"))no answer
                        @elseif(replica.missingExtents() != null && replica.missingExtents() > 0)lacks ${Words.count(replica.missingExtents(), "extent")}
                        @elseif(page.isOneProcess())only copy
                        @else${io.moorage.console.cluster.NodesPage.lag(group, replica) == 0 ? "up to date" : Words.number(io.moorage.console.cluster.NodesPage.lag(group, replica)) + " behind"}@endif
                      </small>
                    </span>
                  @endfor
                </td>
              @endfor
              @if(operates)
                !{String action = Href.to("node-maintain", "node", node.name());}
                <td>
                  <div class="actions">
                    @if(node.maintenance().equals("none"))
                      <button type="button" id="cordon-${node.name()}" hx-post="${Href.to(action, "do", "cordon")}" title="Place no new replicas here">Cordon</button>
                    @else
                      <button type="button" id="cordon-${node.name()}" hx-post="${Href.to(action, "do", "uncordon")}">Uncordon</button>
                    @endif
                    @if(!node.maintenance().startsWith("drain"))<button type="button" id="open-drain-${node.name()}" data-open="drain-${node.name()}">Drain</button>@endif
                  </div>
                </td>
              @endif
            </tr>
          @endfor
        </tbody>
      </table>
    </div>
    @if(operates)
      @template.parts.dialog(id = "add", title = "Add a storage node", action = Href.to("node-add", "count", Integer.toString(page.nodes().size() + 1)), submit = "Add node", content = @`
        <p>The cluster grows to ${page.nodes().size() + 1} nodes. The new one gets a disk of its own, and data moves to it in the background.</p>
      `)
      @for(NodeStatus node : page.nodes())
        @template.parts.dialog(id = "drain-" + node.name(), title = "Drain " + node.name(), action = Href.to("node-maintain", "node", node.name(), "do", "drain"), submit = "Drain", content = @`
          <p>Its replicas move to the other nodes, which copies their data. All volumes stay available.</p>
        `)
      @endfor
    @endif
  </div>
`)
