// The data of a znode as text, as JSON and as bytes.

/** @typedef {'text' | 'json' | 'bytes'} Form */

/** Very deep values would become many times longer than they are. */
const INDENTED_MAX = 1 << 20;

/**
 * @param {string} base64
 * @returns {Uint8Array}
 */
function fromBase64(base64) {
  return Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
}

/**
 * @param {string} text
 */
function toBase64(text) {
  return btoa(octets(text));
}

/**
 * Returns the text in UTF-8; null if the bytes are none.
 * @param {Uint8Array} data
 * @param {boolean} isCut whether the last character may be incomplete
 */
function textOf(data, isCut) {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(data, { stream: isCut });
  } catch {
    return null;
  }
}

/**
 * Returns JSON with a line for each value; null if the text is none. Numbers and repeated keys stay as they are stored.
 * @param {string} text
 */
function indented(text) {
  try {
    JSON.parse(text);
  } catch {
    return null;
  }
  let depth = 0, result = '';
  const line = () => `\n${'  '.repeat(Math.min(depth, 100))}`;
  for (const [token] of text.matchAll(/"(?:[^"\\]|\\.)*"|[{[]\s*[}\]]|[{}[\],:]|[^\s{}[\],:"]+/gs)) {
    if (token === '{' || token === '[') {
      depth += 1;
      result += token + line();
    } else if (token === '}' || token === ']') {
      depth -= 1;
      result += line() + token;
    } else if (token === ',') result += token + line();
    else if (token === ':') result += ': ';
    else result += token.replace(/^([{[])\s+/, '$1');
    if (result.length > INDENTED_MAX) return null;
  }
  return result;
}

/**
 * Returns the form in which data reads best.
 * @param {string | null} text
 */
function bestForm(text) {
  if (text === null || /(?![\t\n\r])\p{Cc}/u.test(text)) return 'bytes';
  return /^\s*[{[]/.test(text) && indented(text) !== null ? 'json' : 'text';
}

/**
 * Returns some bytes as a line: their place, their values, and their characters in ASCII.
 * @param {Uint8Array} data
 * @param {number} start
 * @param {number} size 8 or 16
 */
function hexLine(data, start, size) {
  const part = Array.from(data.subarray(start, start + size));
  const values = part.map((byte) => byte.toString(16).padStart(2, '0'));
  const characters = part.map((byte) => (byte > 0x20 && byte < 0x7f ? String.fromCharCode(byte) : '·')).join('');
  const left = values.slice(0, 8).join(' ').padEnd(23), right = size > 8 ? `  ${values.slice(8).join(' ').padEnd(23)}` : '';
  return [start.toString(16).padStart(5, '0'), left + right, characters];
}

/**
 * Fills an element with data in a form.
 * @param {HTMLElement} parent
 * @param {Uint8Array} data
 * @param {string | null} text
 * @param {Form} form
 */
function showData(parent, data, text, form) {
  if (form !== 'bytes') {
    const shown = form === 'json' ? indented(text ?? '') : text;
    parent.replaceChildren(make('pre', { tabindex: 0, 'aria-label': 'Data' }, plainLines(shown ?? '')));
    return;
  }
  const scroller = make('div', { class: 'rows hex', role: 'list', 'aria-label': 'Data as bytes' });
  parent.replaceChildren(scroller);
  const size = innerWidth < 768 ? 8 : 16;
  const rows = new Rows(scroller, (index) => make('div', { role: 'listitem', class: 'row' }, ...hexLine(data, index * size, size).map((each) => make('span', {}, each))));
  rows.show(Math.ceil(data.length / size));
}
