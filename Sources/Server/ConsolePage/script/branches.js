// The znodes that the tree shows: which are open, and which of their children are known.

/** Children that one answer has. */
const PAGE = 1000;
/** Children of one znode that are asked for without a click. */
const CHILDREN_MAX = 10000;

/** A znode in the tree. */
class Branch {
  /** @type {Branch[] | null} */
  children = null;
  /**
   * The name after which the next answer begins; null when all children are known.
   * @type {string | null}
   */
  next = null;
  isOpen = false;
  /**
   * The questions for children that are under way.
   * @type {Promise<void> | null}
   */
  work = null;
  /** Why the children are not known. */
  refusal = '';

  /**
   * @param {Branch | null} parent
   * @param {Child} child
   * @param {number} position among its siblings, from 1
   */
  constructor(parent, child, position) {
    this.parent = parent;
    this.name = child.name;
    /** @type {string} */
    this.path = parent === null ? '/' : `${parent.path === '/' ? '' : parent.path}/${child.name}`;
    /** @type {number} */
    this.depth = parent === null ? 1 : parent.depth + 1;
    this.childCount = child.childCount;
    this.dataLength = child.dataLength;
    this.isEphemeral = child.isEphemeral === true;
    this.position = position;
  }

  get mayOpen() {
    return this.childCount !== 0;
  }

  /**
   * Asks for further children until all are known, or `enough` of them. Calls `changed` after each answer.
   * @param {number} enough
   * @param {() => void} changed
   */
  load(enough, changed) {
    this.work ??= this.askOn(enough, changed);
    return this.work;
  }

  /**
   * @param {number} enough
   * @param {() => void} changed
   */
  async askOn(enough, changed) {
    try {
      do {
        const answer = /** @type {Znode} */ (await ask('znode', { path: this.path, after: this.next, count: PAGE }));
        const known = this.children ?? [];
        for (const child of answer.children) known.push(new Branch(this, child, known.length + 1));
        this.children = known;
        this.next = answer.children.length > 0 ? answer.next : null;
        this.childCount = Math.max(answer.childCount, known.length);
        this.refusal = '';
        if (this.next !== null) changed();
      } while (this.next !== null && (this.children?.length ?? 0) < enough && this.isOpen);
    } catch (error) {
      this.refusal = error instanceof Refusal && error.status === 403 ? 'You may not list these children.' : reason(error);
    } finally {
      this.work = null;
      changed();
    }
  }

  /** @param {() => void} changed */
  async open(changed) {
    if (!this.mayOpen) return;
    this.isOpen = true;
    changed();
    if (this.children === null || (this.next !== null && this.children.length < CHILDREN_MAX)) await this.load(CHILDREN_MAX, changed);
  }
}

/**
 * A line of the tree: a znode, or the words after the children that are known.
 * @typedef {{ branch: Branch, isRest: boolean }} Line
 */

/**
 * Returns the visible lines, from top to bottom.
 * @param {Branch} root
 * @returns {Line[]}
 */
function linesOf(root) {
  /** @type {Line[]} */
  const lines = [];
  const rest = [{ branch: root, isRest: false }];
  for (let line = rest.pop(); line; line = rest.pop()) {
    lines.push(line);
    const { branch, isRest } = line;
    if (isRest || !branch.isOpen) continue;
    if (branch.next !== null || branch.refusal !== '' || branch.children === null) rest.push({ branch, isRest: true });
    for (let index = (branch.children?.length ?? 0) - 1; index >= 0; index -= 1) {
      const child = branch.children?.[index];
      if (child) rest.push({ branch: child, isRest: false });
    }
  }
  return lines;
}
