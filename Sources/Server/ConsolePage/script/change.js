// Changes znodes, where the server allows it. Before a change, a dialog names exactly what will be different after it.

/** @typedef {'set' | 'create' | 'delete'} ChangeKind */
/** @typedef {{ kind: ChangeKind, path: string, data?: string, version?: number }} Change */

const changeDialog = /** @type {HTMLDialogElement} */ (byID('change'));
const changeForm = /** @type {HTMLFormElement} */ (changeDialog.querySelector('form'));

/**
 * What the button of the form does.
 * @type {() => void}
 */
let proceed = () => {};

/**
 * Shows the content of the dialog.
 * @param {string} heading
 * @param {Part[]} parts
 * @param {string} action the label of the button
 * @param {() => void} next
 */
function changeStep(heading, parts, action, next) {
  const cancel = make('button', { type: 'button' }, 'Cancel');
  cancel.addEventListener('click', () => changeDialog.close());
  const buttons = action === '' ? [cancel] : [make('button', { type: 'submit', class: 'main' }, action), ' ', cancel];
  changeForm.replaceChildren(make('h2', { id: 'change-title' }, heading), ...parts, make('p', { class: 'error', role: 'alert' }), make('p', { class: 'buttons' }, ...buttons));
  proceed = next;
  if (!changeDialog.open) changeDialog.showModal();
  // The Enter key never confirms a change by accident.
  /** @type {HTMLElement} */ (changeForm.querySelector('input, textarea') ?? cancel).focus();
}

/** @param {string} text */
function changeError(text) {
  const place = changeForm.querySelector('.error');
  if (place) say(place, text);
}

/**
 * @param {ChangeKind} kind
 * @param {Znode} znode
 */
function openChange(kind, znode) {
  if (kind === 'delete') reviewDelete(znode);
  else if (kind === 'create') editCreate(znode);
  else editSet(znode);
}

/** @param {Znode} znode */
function editSet(znode) {
  const data = fromBase64(znode.data ?? ''), text = textOf(data, false);
  if (text === null || data.length < znode.dataLength || /[\0\r]/.test(text)) {
    const why = text === null || data.length === znode.dataLength ? 'This data is no plain text, and a browser would change it.' : 'This data is too long for this page.';
    changeStep('Change the data', [make('p', {}, `${why} On the command line, the shell can write it: `), command('aviary cli')], '', () => {});
    return;
  }
  const field = make('textarea', { rows: 10, spellcheck: 'false', 'aria-label': 'New data' });
  field.value = text;
  const edit = () => changeStep('Change the data', [make('p', {}, pathName(znode.path)), field], 'Review', () => {
    if (field.value === text) changeError('The data is the same as before.');
    else review({ kind: 'set', path: znode.path, data: toBase64(field.value), version: znode.version }, text, field.value, edit);
  });
  edit();
}

/** @param {Znode} znode */
function editCreate(znode) {
  const input = make('input', { required: true, spellcheck: 'false', autocomplete: 'off', autocapitalize: 'none', maxlength: 1000 });
  const field = make('textarea', { rows: 6, spellcheck: 'false' });
  const edit = () => changeStep('Create a znode', [make('p', {}, 'Under ', pathName(znode.path)), make('label', {}, 'Name ', input), make('label', {}, 'Data ', field)], 'Review', () => {
    if (/^$|\/|^\.{1,2}$|\0/.test(input.value)) changeError('A name has at least one character and no slash, and is not “.” or “..”.');
    else review({ kind: 'create', path: `${znode.path === '/' ? '' : znode.path}/${input.value}`, data: toBase64(field.value) }, null, field.value, edit);
  });
  edit();
}

/** @param {Znode} znode */
function reviewDelete(znode) {
  if (znode.childCount > 0) {
    changeStep('Delete', [make('p', {}, pathName(znode.path), ` has ${counted(znode.childCount, 'child', 'children')}. Delete these first.`)], '', () => {});
    return;
  }
  review({ kind: 'delete', path: znode.path, version: znode.version }, textOf(fromBase64(znode.data ?? ''), true) ?? bytes(znode.dataLength), null);
}

/**
 * Names what will change, and asks for a confirmation.
 * @param {Change} change
 * @param {string | null} before
 * @param {string | null} after
 * @param {() => void} [back]
 */
function review(change, before, after, back) {
  const verbs = { set: 'Change the data of', create: 'Create', delete: 'Delete' };
  const state = latest;
  /** @type {[Part, ...Part[]][]} */
  const facts = [['Ensemble', named(state?.ensemble ?? 'unknown')], ['Znode', pathName(change.path)]];
  if (before !== null) facts.push([change.kind === 'delete' ? 'Data, which will be lost' : 'Data now', make('pre', {}, plainLines(before) || '(empty)')]);
  if (after !== null) facts.push(['Data then', make('pre', {}, plainLines(after) || '(empty)')]);
  if (change.kind === 'create') facts.push(['ACL', 'the same as its parent has']);
  facts.push(['As', state?.user === null || !state ? 'a client without a login' : named(state.user)]);
  const parts = [factList(facts), make('p', { class: 'state' }, 'The audit log of the server records this, if it is on.')];
  changeStep(`${verbs[change.kind]} ${quoted(change.path)}?`, parts, { set: 'Change it', create: 'Create it', delete: 'Delete it' }[change.kind], () => void perform(change));
  if (!back) return;
  const button = make('button', { type: 'button' }, 'Back');
  button.addEventListener('click', back);
  changeForm.querySelector('.buttons')?.append(' ', button);
}

/** Whether the server has not answered to a change yet. The dialog stays open until then, and shows the answer. */
let isChanging = false;

/** @param {boolean} isBusy */
function setChanging(isBusy) {
  isChanging = isBusy;
  for (const button of changeForm.querySelectorAll('button')) set(button, { disabled: isBusy ? true : null });
}

/** @param {Change} change */
async function perform(change) {
  if (isChanging) return;
  setChanging(true);
  try {
    await post(change);
  } catch (error) {
    const isUnknown = error instanceof Refusal && error.status === 0;
    changeError(isUnknown ? `${reason(error)} The change may have happened. Look at the znode again before you repeat it.` : reason(error));
    return;
  } finally {
    setChanging(false);
  }
  changeDialog.close();
  announce(`${{ set: 'Changed', create: 'Created', delete: 'Deleted' }[change.kind]} ${quoted(change.path)}`);
  await refreshTree();
  const next = change.kind === 'delete' ? change.path.slice(0, change.path.lastIndexOf('/')) || '/' : change.path;
  if (location.hash === znodeAddress(next)) follow();
  else location.hash = znodeAddress(next);
}

changeDialog.addEventListener('cancel', (event) => {
  if (isChanging) event.preventDefault();
});
changeForm.addEventListener('submit', (event) => {
  event.preventDefault();
  proceed();
});
