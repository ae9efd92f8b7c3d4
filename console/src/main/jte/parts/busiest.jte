@import io.moorage.sdk.model.TrafficReport
@import io.moorage.console.web.Words
@import java.util.List
@param String title
@param List<TrafficReport.Rate> rates
<section class="card">
  <h2>${title}</h2>
  @if(rates.isEmpty())
    <p class="muted">No requests in the last minute.</p>
  @else
    <table class="flush">
      <thead><tr><th>Name</th><th class="number">Requests/s</th><th class="number">Bytes/s</th></tr></thead>
      <tbody>
        @for(var rate : rates.subList(0, Math.min(5, rates.size())))
          <tr><td>${rate.name()}</td><td class="number">${Words.rate(rate.requestsPerSecond())}</td><td class="number">${Words.bytes(Math.round(rate.bytesPerSecond()))}</td></tr>
        @endfor
      </tbody>
    </table>
  @endif
</section>
