// Finds znodes by a part of their names. The server looks at some thousand of them at a time, so the page asks on.

/** The most paths that the page keeps. */
const FOUND_MAX = 10000;

/** @type {string[]} */
let found = [];
let searched = '';

const foundRows = new Rows(byID('found'), (index) => {
  const path = found[index] ?? '';
  const cut = path.lastIndexOf('/'), parent = path.slice(0, cut) || '/';
  return make('a', { class: 'row', role: 'option', href: znodeAddress(path, { find: searched }), title: plain(path), 'aria-selected': String(path === chosenPath) },
    named(path.slice(cut + 1)), make('small', {}, pathName(parent)));
});

/**
 * Shows what a search finds, or the tree if the text is empty.
 * @param {string} text
 */
function showSearch(text) {
  byID('branches').hidden = text !== '';
  byID('found').hidden = text === '';
  byID('find-state').hidden = text === '';
  if (text === searched) {
    foundRows.show(found.length);
    return;
  }
  searched = text;
  found = [];
  foundRows.show(0);
  const input = /** @type {HTMLInputElement} */ (byID('find-text'));
  if (document.activeElement !== input) input.value = text;
  if (text !== '') void search(text);
}

/** @param {string} text */
async function search(text) {
  const told = byID('find-state').firstElementChild ?? byID('find-state');
  let looked = 0;
  /** @type {string | null} */
  let after = null;
  say(told, 'Searching …');
  try {
    do {
      const answer = /** @type {{ found: string[], looked: number, next: string | null }} */ (await ask('search', { text, after }));
      if (searched !== text) return;
      looked += answer.looked;
      found.push(...answer.found.slice(0, FOUND_MAX - found.length));
      foundRows.show(found.length);
      after = answer.next;
      say(told, `${counted(found.length, 'znode')} found so far, ${count(looked)} looked at.`);
    } while (after !== null && found.length < FOUND_MAX);
    say(told, `${counted(found.length, 'znode')} found${after === null ? '' : ', and there are more'}.`);
  } catch (error) {
    say(told, reason(error));
  }
  announce(told.textContent ?? '');
}

byID('find').addEventListener('submit', (event) => {
  event.preventDefault();
  const text = /** @type {HTMLInputElement} */ (byID('find-text')).value;
  if (text.startsWith('/')) location.hash = znodeAddress(text.replace(/(.)\/+$/, '$1'));
  else location.hash = text === '' ? '#/tree' : address('tree', [], { find: text });
});
