<button type="button" class="quiet" data-remove-row aria-label="Remove this row">@template.parts.icon("close")</button>
