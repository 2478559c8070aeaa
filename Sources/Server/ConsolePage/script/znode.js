// One znode: its data, its history, its Stat and its ACL.

const permissionNames = /** @type {[string, string][]} */ ([['r', 'read'], ['w', 'write'], ['c', 'create'], ['d', 'delete'], ['a', 'change the ACL']]);

/** @type {Znode | null} */
let shownZnode = null;
/** Whether the shown znode has buttons. */
let znodeMayChange = false;

/**
 * Returns the path with a link to each parent.
 * @param {string} path
 */
function trail(path) {
  const names = path === '/' ? [] : path.slice(1).split('/');
  const parts = names.flatMap((each, index) => {
    const parent = `/${names.slice(0, index + 1).join('/')}`;
    const isLast = index === names.length - 1;
    return [make('span', { class: 'slash' }, '/'), isLast ? named(each) : make('a', { href: znodeAddress(parent) }, named(each))];
  });
  const root = path === '/' ? '/' : make('a', { href: znodeAddress('/'), 'aria-label': 'The root' }, '/');
  return make('h2', { class: 'trail' }, ...(names.length === 0 ? [root] : [root, ...parts.slice(1)]));
}

/** @param {Access} access */
function accessText(access) {
  const allowed = permissionNames.filter(([letter]) => access.permissions.includes(letter)).map(([, word]) => word);
  return allowed.length === permissionNames.length ? 'everything' : listed(allowed) || 'nothing';
}

/** @param {Access} access */
function accessName(access) {
  if (access.scheme === 'world') return 'Every client';
  return make('span', {}, plain(access.scheme), ': ', named(access.id));
}

/**
 * Returns the entry as the shell writes it.
 * @param {Access} access
 */
function accessCode(access) {
  return make('small', {}, make('code', {}, named(`${access.scheme}:${access.id}:${access.permissions}`)));
}

/**
 * Returns a list of names and values.
 * @param {[Part, ...Part[]][]} facts
 */
function factList(facts) {
  return make('dl', {}, ...facts.map(([label, ...values]) => make('div', {}, make('dt', {}, label), make('dd', {}, ...values))));
}

/** @param {Znode} znode */
function stat(znode) {
  const zxid = (/** @type {string} */ value) => make('code', {}, plain(value));
  return factList([
    ['Created', `${moment(znode.ctime)} `, zxid(znode.czxid)],
    ['Data changed', `${moment(znode.mtime)} `, zxid(znode.mzxid)],
    ['Children changed', zxid(znode.pzxid)],
    ['Versions', `data ${count(znode.version)}, children ${count(znode.cversion)}, ACL ${count(znode.aversion)}`],
    ['Ephemeral', ...(znode.owner === null ? ['no'] : ['of session ', make('a', { href: address('sessions', [znode.owner]) }, named(znode.owner))])],
    ['Children', count(znode.childCount)],
    ['Data', bytes(znode.dataLength)],
  ]);
}

/**
 * Returns the data with a choice of forms.
 * @param {Znode} znode
 * @param {string | null} wanted
 */
function dataPart(znode, wanted) {
  if (znode.data === null || znode.dataLength === 0) {
    return [make('p', { class: 'empty' }, znode.data === null && znode.dataLength > 0 ? 'You may not read the data.' : 'This znode has no data.')];
  }
  const data = fromBase64(znode.data), isCut = data.length < znode.dataLength;
  const text = textOf(data, isCut), best = bestForm(text);
  const forms = /** @type {[Form, string, boolean][]} */ ([['text', 'Text', text !== null], ['json', 'JSON', text !== null && !isCut && indented(text) !== null], ['bytes', 'Bytes', true]]);
  const chosen = forms.find(([form, , isPossible]) => isPossible && form === wanted)?.[0] ?? best;
  const links = forms.filter(([, , isPossible]) => isPossible).map(([form, label]) => (
    make('a', { href: znodeAddress(znode.path, { as: form }), 'aria-current': form === chosen ? 'true' : null }, label)));
  const body = make('div', { class: 'data' });
  showData(body, data, text, chosen);
  const cut = isCut ? [make('p', { class: 'state' }, `These are the first ${bytes(data.length)} of ${bytes(znode.dataLength)}.`)] : [];
  return [make('nav', { class: 'choices', 'aria-label': 'Show the data as' }, ...links), body, ...cut];
}

/** @param {Znode} znode */
function changeButtons(znode) {
  if (!latest?.mayChange) return [];
  const button = (/** @type {string} */ label, /** @type {ChangeKind} */ kind) => {
    const made = make('button', { type: 'button' }, label);
    made.addEventListener('click', () => openChange(kind, znode));
    return made;
  };
  return [make('p', { class: 'buttons' }, button('Change the data', 'set'), button('Create a child', 'create'), ...(znode.path === '/' ? [] : [button('Delete', 'delete')]))];
}

/**
 * Asks for a znode and shows it.
 * @param {string} path
 * @param {string | null} form
 */
async function showZnode(path, form) {
  const article = byID('znode');
  const back = make('a', { class: 'back', href: '#/tree' }, 'Back to the tree');
  if (shownZnode?.path !== path) {
    shownZnode = null;
    article.replaceChildren(back, trail(path));
  }
  const turn = {};
  znodeTurn = turn;
  try {
    const znode = /** @type {Znode} */ (await ask('znode', { path, count: 0 }));
    if (znodeTurn !== turn) return;
    shownZnode = znode;
    znodeMayChange = latest?.mayChange ?? false;
    const acl = znode.acl === null ? [make('p', { class: 'empty' }, 'You may not see the ACL.')] : [factList(znode.acl.map((each) => [accessName(each), accessText(each), ' ', accessCode(each)]))];
    article.replaceChildren(back, trail(path), ...changeButtons(znode), ...dataPart(znode, form), historyPart(path), make('h3', {}, 'Stat'), stat(znode), make('h3', {}, 'ACL'), ...acl);
  } catch (error) {
    if (znodeTurn !== turn) return;
    shownZnode = null;
    article.replaceChildren(back, trail(path), make('p', { class: 'note' }, ...refusedZnode(error)));
    if (error instanceof Refusal && error.status === 404) article.append(historyPart(path));
  }
}

/**
 * The latest question of showZnode. The answer to an earlier one comes too late.
 * @type {object}
 */
let znodeTurn = {};

/**
 * @param {unknown} error
 * @returns {Part[]}
 */
function refusedZnode(error) {
  const text = reason(error);
  if (!(error instanceof Refusal)) return [text];
  if (error.status === 404) return ['This znode does not exist. It may have been deleted a moment ago.'];
  if (error.status !== 403) return [text];
  return ['Its ACL does not let you read this znode. Sign in as a user who may, or open this page as the operator with ', command('aviary console')];
}
