@import io.moorage.sdk.model.Finding
@import java.util.List
@param List<Finding> findings
@if(findings != null && !findings.isEmpty())
  !{boolean isCritical = findings.get(0).severity().equals("critical");}
  <section class="card verdict ${isCritical ? "bad" : "warn"}" id="findings">
    <div class="line">@template.parts.icon("alert")<h2>${isCritical ? "Needs attention now" : "Needs attention"}</h2></div>
    @template.parts.findings(findings)
  </section>
@endif
