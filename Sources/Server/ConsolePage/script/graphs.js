// Draws load, latency and lag of every server over the last five minutes. Below them the same stands as a table.

const graphKinds = /** @type {{ quantity: Quantity, title: string, least: number, tell: (value: number | null) => string }[]} */ ([
  { quantity: 'load', title: 'Requests a second', least: 10, tell: (value) => figure(value) },
  { quantity: 'latency', title: 'Latency', least: 1, tell: (value) => milliseconds(value) },
  { quantity: 'lag', title: 'Changes behind the leader', least: 10, tell: (value) => count(value) },
]);

/**
 * The time under the pointer, for all graphs; null: now.
 * @type {number | null}
 */
let pointed = null;

/** How far the graphs go back, in ms: as far as there are samples, in steps. */
let shownSpan = 60 * 1000;

/**
 * Returns the next of 1, 2, 5, 10, 20 …
 * @param {number} value
 */
function ceiling(value) {
  const power = 10 ** Math.floor(Math.log10(value));
  return ([1, 2, 5].find((step) => step * power >= value) ?? 10) * power;
}

/** @param {State} state */
function drawGraphs(state) {
  const parent = byID('graphs');
  const first = Math.min(state.time, ...state.servers.flatMap(({ id }) => samples.get(id)?.[0]?.time ?? []));
  shownSpan = [1, 2].map((minutes) => minutes * 60 * 1000).find((span) => span >= state.time - first) ?? SPAN;
  // The width of a graph depends on how many there are.
  match(parent, graphKinds, ({ quantity }) => quantity, createGraph);
  graphKinds.forEach((kind, index) => fillGraph(parent.children[index], kind, state));
  fillFigures(state);
}

/** @param {typeof graphKinds[0]} kind */
function createGraph(kind) {
  const picture = draw('svg', { role: 'img' });
  picture.addEventListener('pointermove', (event) => {
    const box = picture.getBoundingClientRect();
    const now = latest?.time ?? 0;
    pointed = now - shownSpan * (1 - (event.clientX - box.left) / box.width);
    if (latest) drawGraphs(latest);
  });
  picture.addEventListener('pointerleave', () => {
    pointed = null;
    if (latest) drawGraphs(latest);
  });
  return make('figure', {}, make('figcaption', {}, make('b', {}, kind.title), make('span')), picture, make('ul', { class: 'legend' }));
}

/**
 * @param {Element | undefined} graph
 * @param {typeof graphKinds[0]} kind
 * @param {State} state
 */
function fillGraph(graph, kind, state) {
  const picture = graph?.querySelector('svg'), legend = graph?.querySelector('ul'), when = graph?.querySelector('figcaption span');
  if (!picture || !legend || !when) return;
  const width = picture.clientWidth;
  if (width === 0) return;
  const height = Math.round(Math.max(110, Math.min(190, width * 0.42)));
  set(picture, { height: height + 20 });
  const all = state.servers.map((server) => samples.get(server.id) ?? []);
  const greatest = Math.max(kind.least, ...all.flat().map((sample) => sample[kind.quantity] ?? 0));
  const top = ceiling(greatest), from = state.time - shownSpan;
  const x = (/** @type {number} */ time) => ((time - from) / shownSpan) * width, y = (/** @type {number} */ value) => 6 + (height - 6) * (1 - value / top);
  const lines = state.servers.map((server, index) => draw('path', { d: trace(all[index] ?? [], kind.quantity, x, y), class: lineClass(server, index) }));
  // The leader's line lies above the others.
  lines.sort((a, b) => Number(a.classList.contains('leader')) - Number(b.classList.contains('leader')));
  picture.replaceChildren(
    ...[0, 0.5, 1].map((part) => draw('line', { class: 'grid', x1: 0, x2: width, y1: y(part * top), y2: y(part * top) })),
    ...lines,
    ...(pointed === null ? [] : [draw('line', { class: 'pointer', x1: x(pointed), x2: x(pointed), y1: 0, y2: height })]),
    draw('text', { x: 0, y: y(top) + 12 }, kind.tell(top)),
    draw('text', { x: 0, y: height + 15 }, `${duration(shownSpan)} ago`),
    draw('text', { x: width, y: height + 15, class: 'end' }, 'now'),
  );
  say(when, pointed === null ? '' : moment(pointed));
  match(legend, state.servers, ({ id }) => id, legendEntry, (entry, server) => {
    const sample = pointed === null ? samples.get(server.id)?.at(-1) : sampleAt(server.id, pointed);
    const value = sample?.[kind.quantity] ?? null;
    entry.querySelector('path')?.setAttribute('class', lineClass(server, state.servers.indexOf(server)));
    const told = entry.querySelector('span');
    if (told) say(told, value === null ? '–' : kind.tell(value));
  });
  set(picture, { 'aria-label': `${kind.title} in the last five minutes, at most ${kind.tell(Math.max(0, ...all.flat().map((each) => each[kind.quantity] ?? 0)))}` });
}

/** @param {Server} server */
function legendEntry(server) {
  const line = draw('svg', { width: 18, height: 8, 'aria-hidden': 'true' }, draw('path', { d: 'M0 4H18' }));
  return make('li', {}, line, make('b', {}, server.id === 0 ? '' : String(server.id)), ' ', make('span'));
}

/**
 * @param {Server} server
 * @param {number} index
 */
function lineClass(server, index) {
  return look(server) === 'leader' ? 'trace leader' : `trace dash-${index % 5}`;
}

/**
 * Returns a line through the samples, with a gap where there are none.
 * @param {Sample[]} all
 * @param {Quantity} quantity
 * @param {(time: number) => number} x
 * @param {(value: number) => number} y
 */
function trace(all, quantity, x, y) {
  let path = '', last = 0;
  for (const sample of all) {
    const value = sample[quantity];
    if (value === null) {
      last = 0;
      continue;
    }
    path += `${sample.time - last < GAP ? 'L' : 'M'}${x(sample.time).toFixed(1)} ${y(value).toFixed(1)}`;
    last = sample.time;
  }
  return path;
}

/**
 * The table has a line for every half minute.
 * @param {State} state
 */
function fillFigures(state) {
  const details = /** @type {HTMLDetailsElement} */ (byID('figures'));
  const body = details.querySelector('tbody');
  if (!details.open || !body) return;
  const times = Array.from({ length: 10 }, (_, step) => state.time - step * 30000);
  const rows = times.map((time) => ({ time, found: state.servers.flatMap(({ id }) => sampleAt(id, time) ?? []) })).filter(({ found }) => found.length > 0);
  body.replaceChildren(...rows.map(({ time, found }) => {
    const values = graphKinds.map(({ quantity, tell }) => {
      const known = found.flatMap((sample) => sample[quantity] ?? []);
      const value = quantity === 'load' ? known.reduce((sum, each) => sum + each, 0) : Math.max(...known);
      return make('td', {}, known.length === 0 ? 'unknown' : tell(value));
    });
    return make('tr', {}, make('th', { scope: 'row' }, moment(time)), ...values);
  }));
}
