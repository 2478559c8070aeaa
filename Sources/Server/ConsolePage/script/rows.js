// A long list of which only the visible rows are in the document. Arrow keys move the focus from row to row.

const SPARE_ROWS = 6;

/**
 * The scrolling element holds one element as high as all rows, and in it the rows that can be seen, each at its place.
 */
class Rows {
  /** @type {Map<number, HTMLElement>} */
  drawn = new Map();
  length = 0;
  /** The row that the Tab key reaches. */
  current = 0;
  rowHeight = 0;

  /**
   * @param {HTMLElement} scroller
   * @param {(index: number) => HTMLElement} create makes a row; the element that takes the focus is the row or its first link
   * @param {(event: KeyboardEvent, index: number) => boolean} [pressed] returns whether it has handled a key
   */
  constructor(scroller, create, pressed) {
    this.scroller = scroller;
    this.create = create;
    this.pressed = pressed;
    this.space = make('div', { class: 'space', role: 'none' });
    scroller.append(this.space);
    scroller.addEventListener('scroll', () => this.update(), { passive: true });
    scroller.addEventListener('keydown', (event) => this.keyDown(event));
    scroller.addEventListener('focusin', (event) => this.focused(event));
    new ResizeObserver(() => this.update()).observe(scroller);
  }

  /**
   * Draws all visible rows anew.
   * @param {number} length
   */
  show(length) {
    const focus = this.indexOf(document.activeElement);
    for (const row of this.drawn.values()) row.remove();
    this.drawn.clear();
    this.length = length;
    this.current = Math.max(0, Math.min(this.current, length - 1));
    this.update();
    if (focus === null || length === 0) return;
    // The user may have scrolled away from the row with the focus.
    const index = Math.min(focus, length - 1);
    if (!this.drawn.has(index)) this.add(index);
    const row = this.drawn.get(index);
    if (row) this.target(row).focus({ preventScroll: true });
  }

  /** Draws the rows that have come into view, and removes the others. The row with the focus stays. */
  update() {
    if (this.rowHeight === 0 || this.drawn.size === 0) this.measure();
    if (this.rowHeight === 0) return;
    this.space.style.height = `${this.length * this.rowHeight}px`;
    const first = Math.max(0, Math.floor(this.scroller.scrollTop / this.rowHeight) - SPARE_ROWS);
    const last = Math.min(this.length, Math.ceil((this.scroller.scrollTop + this.scroller.clientHeight) / this.rowHeight) + SPARE_ROWS);
    const focus = this.indexOf(document.activeElement);
    for (const [index, row] of this.drawn) {
      if ((index < first || index >= last) && index !== focus) {
        row.remove();
        this.drawn.delete(index);
      }
    }
    for (let index = first; index < last; index += 1) if (!this.drawn.has(index)) this.add(index);
  }

  /** Reads the height of a row, which follows the size of the text. */
  measure() {
    if (this.length === 0 || this.scroller.clientHeight === 0) return;
    const row = this.create(0);
    this.space.append(row);
    this.rowHeight = row.getBoundingClientRect().height;
    row.remove();
  }

  /** @param {number} index */
  add(index) {
    const row = this.create(index);
    row.style.top = `${index * this.rowHeight}px`;
    row.dataset.index = String(index);
    this.target(row).tabIndex = index === this.current ? 0 : -1;
    const next = [...this.drawn].filter(([other]) => other > index).sort(([a], [b]) => a - b)[0];
    this.space.insertBefore(row, next ? next[1] : null);
    this.drawn.set(index, row);
  }

  /** @param {HTMLElement} row @returns {HTMLElement} */
  target(row) {
    return row.matches('a') ? row : row.querySelector('a') ?? row;
  }

  /** @param {Element | null} element */
  indexOf(element) {
    const row = element && this.space.contains(element) ? element.closest('[data-index]') : null;
    return row instanceof HTMLElement ? Number(row.dataset.index) : null;
  }

  /**
   * Scrolls to a row, unless it can be seen.
   * @param {number} index
   * @param {boolean} [isCentred]
   */
  reveal(index, isCentred = false) {
    this.update();
    const top = index * this.rowHeight, view = this.scroller;
    const isVisible = top >= view.scrollTop && top + this.rowHeight <= view.scrollTop + view.clientHeight;
    if (isCentred && !isVisible) view.scrollTop = top - view.clientHeight / 2;
    else if (top < view.scrollTop) view.scrollTop = top;
    else if (top + this.rowHeight > view.scrollTop + view.clientHeight) view.scrollTop = top + this.rowHeight - view.clientHeight;
    this.update();
  }

  /** @param {number} index */
  focus(index) {
    this.reveal(index);
    const row = this.drawn.get(index);
    if (row) this.target(row).focus({ preventScroll: true });
  }

  /** @param {FocusEvent} event */
  focused(event) {
    const index = this.indexOf(/** @type {Element} */ (event.target));
    if (index === null || index === this.current) return;
    const before = this.drawn.get(this.current), now = this.drawn.get(index);
    this.current = index;
    if (before) this.target(before).tabIndex = -1;
    if (now) this.target(now).tabIndex = 0;
  }

  /** @param {KeyboardEvent} event */
  keyDown(event) {
    const index = this.indexOf(/** @type {Element} */ (event.target));
    if (index === null || event.ctrlKey || event.altKey || event.metaKey) return;
    const page = Math.max(1, Math.floor(this.scroller.clientHeight / this.rowHeight) - 1);
    const moves = { ArrowDown: 1, ArrowUp: -1, PageDown: page, PageUp: -page, Home: -index, End: this.length };
    const move = moves[/** @type {keyof typeof moves} */ (event.key)];
    if (move !== undefined) this.focus(Math.max(0, Math.min(this.length - 1, index + move)));
    else if (!this.pressed?.(event, index)) return;
    event.preventDefault();
  }
}
