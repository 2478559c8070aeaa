'use strict';
// Texts as people read them: figures, times, and what users store, in which nothing stays invisible.

/** Characters that show nothing, look like a space, or change the order of others. */
const UNSEEN = /[\p{C}\p{Default_Ignorable_Code_Point}\p{Zl}\p{Zp}\u2800]|(?! )\p{Zs}/gu;
/** Letters that are written from right to left. */
const LEFTWARDS = /[\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufefc\u{10800}-\u{10fff}\u{1e800}-\u{1efff}]/u;

const units = ['bytes', 'KiB', 'MiB', 'GiB', 'TiB'];
const whole = new Intl.NumberFormat('en');

/**
 * Returns a character that can be seen in the place of one that cannot.
 * @param {string} character
 */
function mark(character) {
  const code = character.codePointAt(0) ?? 0;
  if (code < 0x20) return String.fromCodePoint(0x2400 + code);
  if (code === 0x7f) return '\u2421';
  return `⟨U+${code.toString(16).toUpperCase().padStart(4, '0')}⟩`;
}

/**
 * Returns a command with all of its characters visible.
 * @param {string} text
 */
function visible(text) {
  return text.replace(UNSEEN, mark);
}

/**
 * Returns a name, path or address of a user with all of its characters visible, and spaces where they are easily missed.
 * @param {string} text
 */
function plain(text) {
  return visible(text).replace(/^ +| +$| {2,}/g, (spaces) => '\u2423'.repeat(spaces.length));
}

/**
 * The same for text with lines.
 * @param {string} text
 */
function plainLines(text) {
  return text.replace(/\r\n/g, '\u240d\n').replace(UNSEEN, (character) => (character === '\n' || character === '\t' ? character : mark(character)));
}

/**
 * Returns a text of a user for a sentence. It cannot change the order of the words around it.
 * @param {string} text
 */
function quoted(text) {
  return `\u2068${plain(text)}\u2069`;
}

/**
 * @param {number | null | undefined} value
 * @param {string} [unknown]
 */
function count(value, unknown = 'unknown') {
  return typeof value === 'number' ? whole.format(value) : unknown;
}

/**
 * Returns "1 server" or "3 servers".
 * @param {number} value
 * @param {string} one
 * @param {string} [many]
 */
function counted(value, one, many = `${one}s`) {
  return `${count(value)} ${value === 1 ? one : many}`;
}

/**
 * Returns a figure with as many digits as help to read it: 0.13, 2.5, 1,204.
 * @param {number | null | undefined} value
 */
function figure(value) {
  if (typeof value !== 'number') return 'unknown';
  const size = Math.abs(value), digits = size >= 10 || Number.isInteger(value) ? 0 : size >= 1 ? 1 : 2;
  return value.toLocaleString('en', { minimumFractionDigits: digits, maximumFractionDigits: digits });
}

/** @param {number | null | undefined} value */
function bytes(value) {
  if (typeof value !== 'number') return 'unknown';
  let power = 0;
  for (let rest = value; rest >= 1024 && power < units.length - 1; rest /= 1024) power += 1;
  return power === 0 ? counted(Math.round(value), 'byte') : `${figure(value / 1024 ** power)} ${units[power]}`;
}

/** @param {number | null | undefined} value */
function milliseconds(value) {
  if (typeof value !== 'number') return 'unknown';
  return value >= 10000 ? duration(value) : `${figure(value)} ms`;
}

/**
 * Returns the two largest units of a duration: "3 min 20 s".
 * @param {number | null | undefined} ms
 */
function duration(ms) {
  if (typeof ms !== 'number') return 'unknown';
  let seconds = Math.max(0, Math.round(ms / 1000));
  const parts = [];
  for (const [name, size] of /** @type {[string, number][]} */ ([['d', 86400], ['h', 3600], ['min', 60], ['s', 1]])) {
    const part = Math.floor(seconds / size);
    seconds -= part * size;
    if (part > 0) parts.push(`${part} ${name}`);
    else if (parts.length > 0) break;
  }
  return parts.slice(0, 2).join(' ') || '0 s';
}

/**
 * Returns the time of a day, with the date unless it was today.
 * @param {number | null | undefined} time in ms since 1970
 */
function moment(time) {
  if (typeof time !== 'number') return 'unknown';
  const date = new Date(time);
  if (Number.isNaN(date.getTime())) return 'unknown';
  const two = (/** @type {number} */ part) => String(part).padStart(2, '0');
  const clock = `${two(date.getHours())}:${two(date.getMinutes())}:${two(date.getSeconds())}`;
  if (date.toDateString() === new Date().toDateString()) return clock;
  return `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())} ${clock}`;
}

/**
 * Whether this is a name that the server gives to a session instead of its id.
 * @param {string | null} id
 */
function isHiddenID(id) {
  return id !== null && id.startsWith('hidden ');
}

/**
 * Returns a share as "93 %", which no line break parts.
 * @param {number} value
 */
function percent(value) {
  return `${figure(value * 100)}\u00a0%`;
}

/**
 * Returns "1, 2 and 3".
 * @param {(string | number)[]} words
 */
function listed(words) {
  return words.length < 2 ? words.join('') : `${words.slice(0, -1).join(', ')} and ${words[words.length - 1]}`;
}
