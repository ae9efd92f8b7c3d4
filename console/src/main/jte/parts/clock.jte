@import io.moorage.console.web.Words
@param String time
<time datetime="${time}" title="${Words.utc(time)}" data-local>${Words.utc(time)}</time>
