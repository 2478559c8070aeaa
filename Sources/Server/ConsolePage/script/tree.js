// The tree as a list of lines: arrow keys open and close znodes, and a link leads to each of them.

/** @type {Branch} */
let root = newRoot();
/** @type {Line[]} */
let lines = [];
/** @type {string | null} */
let chosenPath = null;

function newRoot() {
  return new Branch(null, { name: '/', childCount: null, dataLength: null, isEphemeral: false }, 1);
}

const treeRows = new Rows(byID('branches'), treeRow, treeKey);

/** Shows the lines anew, with the focus on the same znode. */
function redrawTree() {
  const focus = treeRows.indexOf(document.activeElement), before = focus === null ? undefined : lines[focus];
  lines = linesOf(root);
  treeRows.show(lines.length);
  const now = before ? lines.findIndex(({ branch, isRest }) => branch === before.branch && isRest === before.isRest) : -1;
  if (now >= 0 && now !== focus) treeRows.focus(now);
}

/** @param {number} index */
function treeRow(index) {
  const line = lines[index];
  if (!line) return make('div', { class: 'row' });
  const { branch, isRest } = line;
  return isRest ? restRow(branch) : branchRow(branch);
}

/** @param {Branch} branch */
function branchRow(branch) {
  const twist = make('span', { class: branch.mayOpen ? 'twist' : 'leaf', 'aria-hidden': 'true' });
  twist.addEventListener('click', (event) => {
    event.preventDefault();
    toggle(branch);
  });
  const figures = [branch.isEphemeral ? 'ephemeral' : '', (branch.dataLength ?? 0) >= 1024 ? bytes(branch.dataLength) : '',
    branch.childCount ? count(branch.childCount) : ''].filter(Boolean).join(' · ');
  const row = make('a', {
    class: 'row', role: 'treeitem', href: znodeAddress(branch.path), 'aria-level': branch.depth, 'aria-posinset': branch.position,
    'aria-setsize': branch.parent?.childCount ?? (branch.parent ? -1 : 1), 'aria-expanded': branch.mayOpen ? String(branch.isOpen) : null,
    'aria-selected': String(branch.path === chosenPath),
  }, twist, named(branch.name, { class: 'name' }), make('small', {}, figures));
  indent(row, branch.depth);
  return row;
}

/**
 * Returns the line after the known children of a znode.
 * @param {Branch} branch
 */
function restRow(branch) {
  const known = branch.children?.length ?? 0;
  const isWaiting = branch.work !== null || branch.refusal === '' && branch.next === null;
  const text = isWaiting ? 'Loading …' : branch.refusal || `${count(known)} of ${count(branch.childCount)} are shown. Show more`;
  const row = make('div', { class: 'row rest', role: 'treeitem', 'aria-level': branch.depth + 1, 'aria-selected': 'false' }, text);
  if (!isWaiting) row.addEventListener('click', () => void branch.load(known + CHILDREN_MAX, redrawTree));
  indent(row, branch.depth + 1);
  return row;
}

/**
 * @param {HTMLElement} row
 * @param {number} depth
 */
function indent(row, depth) {
  row.style.paddingInlineStart = `${0.25 + Math.min(depth - 1, 12)}rem`;
}

/** @param {Branch} branch */
function toggle(branch) {
  if (branch.isOpen) {
    branch.isOpen = false;
    redrawTree();
  } else {
    void branch.open(redrawTree);
  }
}

/**
 * @param {KeyboardEvent} event
 * @param {number} index
 */
function treeKey(event, index) {
  const line = lines[index];
  if (!line) return false;
  const { branch, isRest } = line;
  if (isRest) {
    if (event.key !== 'Enter' && event.key !== ' ') return false;
    /** @type {HTMLElement} */ (event.target).click();
    return true;
  }
  if (event.key === ' ') toggle(branch);
  else if (event.key === 'ArrowRight' && branch.mayOpen && !branch.isOpen) toggle(branch);
  else if (event.key === 'ArrowRight' && branch.isOpen && branch.children?.length) treeRows.focus(index + 1);
  else if (event.key === 'ArrowLeft' && branch.isOpen) toggle(branch);
  else if (event.key === 'ArrowLeft' && branch.parent) treeRows.focus(lines.findIndex((other) => other.branch === branch.parent));
  else return false;
  return true;
}

/**
 * Opens a znode and its parents, and scrolls to it.
 * @param {string} path
 */
async function reveal(path) {
  const names = path === '/' ? [] : path.slice(1).split('/');
  let branch = root;
  for (const each of names) {
    if (!branch.isOpen || branch.children === null) await branch.open(redrawTree);
    const child = branch.children?.find((other) => other.name === each);
    if (!child || chosenPath !== path) return;
    branch = child;
  }
  redrawTree();
  const index = lines.findIndex((line) => line.branch === branch && !line.isRest);
  if (index >= 0) treeRows.reveal(index, true);
  if (!branch.isOpen) void branch.open(redrawTree);
}

/** Asks anew for all that is open. */
async function refreshTree() {
  const open = lines.filter(({ branch, isRest }) => branch.isOpen && !isRest).map(({ branch }) => branch.path);
  root = newRoot();
  await root.open(redrawTree);
  const found = new Map([['/', root]]);
  for (const path of open.slice(1)) {
    const parent = found.get(path.slice(0, path.lastIndexOf('/')) || '/');
    const branch = parent?.children?.find((child) => child.path === path);
    if (!branch?.mayOpen) continue;
    await branch.open(redrawTree);
    found.set(path, branch);
  }
}

byID('tree-again').addEventListener('click', () => {
  void refreshTree();
  if (chosenPath !== null) void showZnode(chosenPath, route().query.get('as'));
});

/** @type {View} */
views.tree = {
  title: 'Tree',
  show(target) {
    const path = znodePath(target), isOther = path !== chosenPath;
    chosenPath = path;
    set(byID('tree'), { 'data-chosen': path !== null });
    if (!root.isOpen) void root.open(redrawTree);
    if (path === null) {
      byID('znode').replaceChildren(make('p', { class: 'empty' }, 'Choose a znode to see its data, its Stat and its ACL.'));
    } else {
      title(path);
      void showZnode(path, target.query.get('as'));
    }
    if (isOther && path !== null) void reveal(path);
    else if (isOther) redrawTree();
    showSearch(target.query.get('find') ?? '');
  },
  heard(state) {
    // The buttons follow what the server allows.
    if (shownZnode && znodeMayChange !== state.mayChange) void showZnode(shownZnode.path, route().query.get('as'));
  },
};
