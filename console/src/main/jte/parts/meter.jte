@import io.moorage.console.web.Words
@param long used
@param long total
@param String label
<progress class="${Words.percent(used, total) >= 90 ? "bad" : Words.percent(used, total) >= 80 ? "warn" : "plain"}" max="100" value="${Words.percent(used, total)}" aria-label="${label}"></progress>
