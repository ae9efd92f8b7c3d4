@import io.moorage.console.web.Words
@param Object moment
!{String time = moment.toString();}
<time datetime="${time}" title="${Words.utc(time)}" data-local>${Words.utc(time)}</time>
