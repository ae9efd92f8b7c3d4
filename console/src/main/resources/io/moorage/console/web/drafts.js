// Every action replaces the page. This script carries the unsaved fields of the other forms over to the new page.
'use strict';

const Drafts = (() => {
  /** The parameters of a form's URL that describe the state that it showed. */
  const STATE = ['shown', 'version', 'generation', 'was', 'crlf'];

  /** For each form, the values that the server has. */
  const saved = new WeakMap();
  const sent = new WeakMap();
  let drafts = [];
  let formerTitle = '';

  const forms = () => [...document.querySelectorAll('#main form[hx-post]')];
  const action = element => element.getAttribute('hx-post');
  const values = form => JSON.stringify([...new FormData(form)].filter(([name]) => name !== 'confirm'));
  const unsaved = () => forms().filter(form => saved.get(form) !== values(form));
  const create = (tag, properties) => Object.assign(document.createElement(tag), properties);

  /** Also notes a form in which the user has typed before this script ran. */
  function noteSavedValues() {
    for (const form of forms().filter(each => !saved.has(each))) {
      const pristine = form.cloneNode(true);
      pristine.reset();
      saved.set(form, values(pristine));
    }
  }

  function identity(form, ignored) {
    const url = new URL(action(form), location.href);
    ignored.forEach(name => url.searchParams.delete(name));
    return url.href;
  }

  /** Adds a place for a draft whose form the new page lacks, and returns the empty form in it. */
  function addPlace(draft) {
    const form = draft.cloneNode(false);
    form.dataset.origin ??= formerTitle;
    const discard = create('button', {type: 'button', textContent: 'Discard'});
    discard.dataset.dismiss = '';
    const banner = create('div', {className: 'banner warn'});
    banner.append(create('p', {textContent: `These changes to ${form.dataset.origin} are not saved yet.`}), discard);
    const section = create('section', {className: 'stack draft'});
    section.append(banner, form);
    document.getElementById('outcome').after(section);
    return form;
  }

  function restore(draft, isRename) {
    const ignored = isRename && !draft.dataset.origin ? [...STATE, 'path'] : STATE;
    let form = forms().find(each => identity(each, ignored) === identity(draft, ignored));
    if (!form && draft.closest('dialog')) {
      return;
    }
    form ??= addPlace(draft);
    // A draft takes the new version only if the values that it began with are still the stored ones. Otherwise saving it must conflict.
    if (saved.get(form) !== saved.get(draft)) {
      form.setAttribute('hx-post', action(draft));
    }
    saved.set(form, saved.get(draft));
    form.replaceChildren(...draft.childNodes);
    form.querySelectorAll('[name="confirm"]').forEach(field => field.value = '');
    htmx.process(form);
  }

  document.addEventListener('htmx:beforeSend', ({detail: {elt}}) => elt.tagName === 'FORM' && sent.set(elt, values(elt)));
  document.addEventListener('htmx:beforeSwap', ({detail}) => {
    if (detail.shouldSwap && detail.target.id === 'page') {
      // What the user has typed since the request left is a draft too.
      saved.set(detail.requestConfig.elt, sent.get(detail.requestConfig.elt));
      drafts = unsaved();
      formerTitle = document.title.replace(/ · Moorage$/, '');
    }
  });
  document.addEventListener('htmx:afterSwap', ({detail}) => {
    noteSavedValues();
    drafts.splice(0).forEach(draft => restore(draft, detail.requestConfig.path.startsWith('rename?')));
  });
  noteSavedValues();

  return {exist: () => unsaved().length > 0};
})();
