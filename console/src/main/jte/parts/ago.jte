@import io.moorage.console.web.Words
@param String time
<time datetime="${time}" title="${Words.utc(time)}">${Words.ago(time)}</time>
