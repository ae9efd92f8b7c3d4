@import io.moorage.console.web.Words
@param String state
<span class="pill ${Words.tone(state)}">${state}</span>
