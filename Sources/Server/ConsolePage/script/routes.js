// The address of each view: #/sessions/0x1000?find=host. Links and the back button work through it.

/**
 * @typedef {{ view: string, rest: string[], query: URLSearchParams }} Route
 * @typedef {{ title: string, show: (route: Route) => void, hide?: () => void, heard?: (state: State) => void }} View
 */

/** @type {Record<string, View>} */
const views = {};
/** @type {string | null} */
let shownView = null;

/** @param {string} text */
function encoded(text) {
  // A half of a pair of surrogates has no encoding.
  return encodeURIComponent(text.replace(/\p{Cs}/gu, '\ufffd'));
}

/** @param {string} text */
function decoded(text) {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/**
 * Returns the address of a view.
 * @param {string} view
 * @param {string[]} [rest]
 * @param {Record<string, string>} [query]
 */
function address(view, rest = [], query = {}) {
  const more = new URLSearchParams(query).toString();
  return `#/${[view, ...rest].map(encoded).join('/')}${more && `?${more}`}`;
}

/** @returns {Route} */
function route() {
  const [path = '', query = ''] = location.hash.replace(/^#\/?/, '').split(/\?(.*)/s);
  const [view = '', ...rest] = path.split('/').map(decoded);
  return { view: Object.hasOwn(views, view) ? view : 'ensemble', rest, query: new URLSearchParams(query) };
}

/**
 * Returns the address of a znode.
 * @param {string} path
 * @param {Record<string, string>} [query]
 */
function znodeAddress(path, query) {
  return address('tree', path.split('/').slice(1), query);
}

/**
 * Returns the path of a route: `#/tree` is none, and `#/tree/` the root.
 * @param {Route} route
 */
function znodePath(route) {
  return route.rest.length === 0 ? null : `/${route.rest.join('/').replace(/\/+$/, '')}`;
}

/**
 * Returns a link to a znode.
 * @param {string} path
 */
function znodeLink(path) {
  return make('a', { href: znodeAddress(path) }, pathName(path));
}

/** Shows the view that the address names. */
function follow() {
  const target = route();
  const view = views[target.view];
  if (!view) return;
  const isNew = shownView !== target.view;
  if (isNew) {
    if (shownView !== null) views[shownView]?.hide?.();
    for (const section of document.querySelectorAll('main > section')) /** @type {HTMLElement} */ (section).hidden = section.id !== target.view;
    for (const link of document.querySelectorAll('header nav a')) {
      set(link, { 'aria-current': link.getAttribute('data-view') === target.view ? 'page' : null });
    }
    scrollTo(0, 0);
  }
  const isFirst = shownView === null;
  shownView = target.view;
  title(view.title);
  view.show(target);
  if (latest) showHead(latest);
  // A screen reader reads on from the new view. On a narrow page, a choice hides the list with the focus.
  if (isNew && !isFirst || document.activeElement?.getClientRects().length === 0) byID('main').focus({ preventScroll: true });
}

/** What the title of the window names first. */
let shownSubject = '';

/** @param {string} subject */
function title(subject) {
  shownSubject = subject;
  const ensemble = latest?.ensemble;
  const verdict = latest && judge(latest);
  const trouble = document.body.classList.contains('stale') ? 'No answer – ' : verdict?.isBad ? `${verdict.title} – ` : '';
  const text = `${trouble}${plain(subject)} – ${ensemble ? `${plain(ensemble)} – ` : ''}Aviary`;
  if (document.title !== text) document.title = text;
}
