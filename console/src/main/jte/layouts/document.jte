@import gg.jte.Content
@import io.moorage.console.web.Assets
@import io.moorage.console.web.Visit
@import io.moorage.console.web.Words
@import java.util.List
@param Visit visit
@param String title
@param Content content
<!doctype html>
<html lang="en">
<head>
  <meta charset="utf-8">
  <meta name="viewport" content="width=device-width, initial-scale=1">
  <meta name="color-scheme" content="light dark">
  <meta name="csrf-token" content="${visit.csrfToken()}">
  <meta name="htmx-config" content='{"allowEval": false, "allowScriptTags": false, "includeIndicatorStyles": false, "historyCacheSize": 0, "refreshOnHistoryMiss": true, "defaultSwapStyle": "none", "defaultSettleDelay": 0, "attributesToSettle": []}'>
  <title>${Words.name(title)} · Moorage</title>
  <link rel="icon" href="${Assets.url("logo.svg")}">
  <link rel="stylesheet" href="${Assets.url("uplot.css")}">
  <link rel="stylesheet" href="${Assets.url("console.css")}">
  @for(String script : List.of("htmx.js", "uplot.js", "drafts.js", "console.js", "plots.js", "selection.js", "uploads.js"))
    <script defer nonce="${visit.nonce()}" src="${Assets.url(script)}"></script>
  @endfor
</head>
<body>
  ${content}
  <noscript><p class="banner">The console needs JavaScript to sign in, and to change anything.</p></noscript>
</body>
</html>
