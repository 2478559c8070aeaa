// Makes elements. All texts go into text nodes, and no function here takes markup.

const SVG = 'http://www.w3.org/2000/svg';

/** @typedef {Record<string, string | number | boolean | null | undefined>} Attributes */
/** @typedef {Node | string} Part */

/**
 * Returns the element of the page with an id.
 * @template {Element} [Kind=HTMLElement]
 * @param {string} id
 * @returns {Kind}
 */
function byID(id) {
  const found = document.getElementById(id);
  if (!found) throw new Error(`the page has no element ${id}`);
  return /** @type {Kind} */ (/** @type {unknown} */ (found));
}

/**
 * Sets attributes; null and false remove them.
 * @param {Element} element
 * @param {Attributes} attributes
 */
function set(element, attributes) {
  for (const [name, value] of Object.entries(attributes)) {
    if (value === null || value === undefined || value === false) element.removeAttribute(name);
    else if (element.getAttribute(name) !== String(value)) element.setAttribute(name, value === true ? '' : String(value));
  }
}

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Attributes} [attributes]
 * @param {Part[]} parts
 * @returns {HTMLElementTagNameMap[Tag]}
 */
function make(tag, attributes = {}, ...parts) {
  const element = document.createElement(tag);
  set(element, attributes);
  element.append(...parts);
  return element;
}

/**
 * @template {keyof SVGElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Attributes} [attributes]
 * @param {Part[]} parts
 * @returns {SVGElementTagNameMap[Tag]}
 */
function draw(tag, attributes = {}, ...parts) {
  const element = document.createElementNS(SVG, tag);
  set(element, attributes);
  element.append(...parts);
  return element;
}

/**
 * Changes a text only if it differs, so that a selection in it stays.
 * @param {Element} element
 * @param {string} text
 */
function say(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

/**
 * Tells a screen reader something that the page shows elsewhere.
 * @param {string} text
 */
function announce(text) {
  const place = byID('spoken');
  // It reads a text only if that is new. The space makes a repeated one new.
  place.textContent = place.textContent === text ? `${text}\u00a0` : text;
}

/**
 * Shows an element with a text, or hides it.
 * @param {string} id
 * @param {...Part} parts
 */
function note(id, ...parts) {
  const element = byID(id);
  element.hidden = parts.length === 0;
  const wanted = parts.map((part) => (typeof part === 'string' ? part : part.textContent)).join('');
  if (element.textContent !== wanted) element.replaceChildren(...parts);
}

/**
 * Returns a name of a user, isolated from the text around it.
 * @param {string} text
 * @param {Attributes} [attributes]
 */
function named(text, attributes = {}) {
  return make('bdi', attributes, plain(text));
}

/**
 * Returns a path. Names that are written from right to left stay in their places.
 * @param {string} path
 */
function pathName(path) {
  if (!LEFTWARDS.test(path)) return make('bdi', { dir: 'ltr', class: 'path' }, plain(path));
  const parts = path.split('/').flatMap((each, index) => (index === 0 ? [named(each)] : ['/', named(each)]));
  return make('bdi', { dir: 'ltr', class: 'path' }, ...parts);
}

/**
 * Returns a command with a button that copies it. A remark behind the command is not copied.
 * @param {string} text
 */
function command(text) {
  if (text.startsWith('# ')) return make('small', {}, named(text.slice(2)));
  const [words = '', remark = ''] = text.split(/\s+# (.*)/s);
  const code = make('code', {}, visible(words)), box = make('span', { class: 'command' }, code);
  // Invisible characters could do something else than a reader expects.
  if (words === visible(words)) {
    const button = make('button', { type: 'button', 'aria-label': `Copy ${words}` }, 'Copy');
    button.addEventListener('click', () => void copy(words, code, button));
    box.append(button);
  }
  return remark === '' ? box : make('span', {}, box, ' ', make('small', {}, named(remark)));
}

/**
 * Copies a text. Browsers allow it only on safe addresses; elsewhere the text is selected.
 * @param {string} text
 * @param {HTMLElement} shown
 * @param {HTMLElement} button
 */
async function copy(text, shown, button) {
  let done = 'Copied';
  try {
    await navigator.clipboard.writeText(text);
  } catch {
    getSelection()?.selectAllChildren(shown);
    done = 'Selected';
  }
  say(button, done);
  announce(done === 'Copied' ? 'Copied' : 'Selected. Press Ctrl+C to copy it.');
  setTimeout(() => say(button, 'Copy'), 2000);
}

/**
 * Makes the children of an element match a list. A child stays as long as its key does, and with it the focus.
 * Equal keys are told apart by their order.
 * @template Item
 * @param {Element} parent
 * @param {Item[]} items
 * @param {(item: Item) => string | number} keyOf
 * @param {(item: Item) => HTMLElement} create
 * @param {(child: HTMLElement, item: Item) => void} [update]
 */
function match(parent, items, keyOf, create, update) {
  const old = new Map(Array.from(/** @type {HTMLCollectionOf<HTMLElement>} */ (parent.children), (child) => [child.dataset.key, child]));
  let place = parent.firstElementChild;
  /** @type {Map<string, number>} */
  const times = new Map();
  for (const item of items) {
    const text = String(keyOf(item)), time = times.get(text) ?? 0, key = `${time} ${text}`;
    times.set(text, time + 1);
    const child = old.get(key) ?? create(item);
    old.delete(key);
    child.dataset.key = key;
    if (child === place) place = place.nextElementSibling;
    else parent.insertBefore(child, place);
    update?.(child, item);
  }
  for (const child of old.values()) child.remove();
}
