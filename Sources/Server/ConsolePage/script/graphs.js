// Draws the main metrics of every server over the last hour, with elections and outages. Below them the same stands as a table.

const graphKinds = /** @type {{ quantity: Quantity, title: string, least: number, tell: (value: number | null) => string }[]} */ ([
  { quantity: 'load', title: 'Requests', least: 10, tell: (value) => `${figure(value)}/s` },
  { quantity: 'latency', title: 'Latency', least: 1, tell: (value) => milliseconds(value) },
  { quantity: 'clients', title: 'Clients', least: 10, tell: (value) => count(value) },
  { quantity: 'sync', title: 'Sync time', least: 1, tell: (value) => milliseconds(value) },
  { quantity: 'memory', title: 'Memory', least: 2 ** 20, tell: (value) => bytes(value) },
  { quantity: 'lag', title: 'Changes behind', least: 10, tell: (value) => count(value) },
]);

const incidentSigns = { election: '◆', outage: '✕', absence: '▲' };

/**
 * The time under the pointer, for all graphs; null: now.
 * @type {number | null}
 */
let pointed = null;

/** How far the graphs go back, in ms: as the user has chosen, or as far as there are samples. */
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
  const first = Math.min(state.time, ...state.servers.flatMap(({ id }) => series(id, 'load')[0]?.time ?? []));
  const chosen = [5, 15].find((minutes) => String(minutes) === route().query.get('minutes'));
  shownSpan = (chosen ?? [1, 2, 5, 15, 30].find((minutes) => minutes * 60_000 + GAP >= state.time - first) ?? 60) * 60_000;
  for (const link of byID('spans').children) set(link, { 'aria-current': link.getAttribute('href') === (chosen ? `#/?minutes=${chosen}` : '#/') ? 'true' : null });
  const marked = incidents.filter(({ to }) => to > state.time - shownSpan).slice(-8);
  match(byID('incidents'), marked, incidentText, (incident) => make('li', {}, make('b', { class: incident.kind, 'aria-hidden': 'true' }, incidentSigns[incident.kind]), ' ', incidentText(incident)));
  const outage = hasMajority(state) ? incidents.filter(({ kind, to }) => kind === 'outage' && to !== Infinity).at(-1) : undefined;
  note('last-outage', ...(outage ? [`At ${moment(outage.from)}, there was no leader ${incidentLength(outage)}.`] : []));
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
  const height = Math.round(Math.max(100, Math.min(150, width * 0.3))), from = state.time - shownSpan;
  set(picture, { height: height + 20 });
  const all = state.servers.map(({ id }) => series(id, kind.quantity).filter(({ time }) => time >= from));
  const greatest = all.flat().reduce((most, sample) => Math.max(most, sample[kind.quantity] ?? 0), 0);
  const top = ceiling(Math.max(1, greatest / kind.least)) * kind.least;
  const x = (/** @type {number} */ time) => Math.max(0, Math.min(1, (time - from) / shownSpan)) * width;
  const y = (/** @type {number} */ value) => 14 + (height - 14) * (1 - value / top);
  const lines = state.servers.map((_, index) => draw('path', { d: trace(all[index] ?? [], kind.quantity, x, y), class: lineClass(index) }));
  picture.replaceChildren(
    ...[0, 0.5, 1].map((part) => draw('line', { class: 'grid', x1: 0, x2: width, y1: y(part * top), y2: y(part * top) })),
    ...incidents.filter(({ to }) => to > from).map((incident) => incidentMark(incident, x, height)),
    ...lines,
    ...(pointed === null ? [] : [draw('line', { class: 'pointer', x1: x(pointed), x2: x(pointed), y1: 0, y2: height })]),
    draw('text', { x: 0, y: y(top) + 12 }, kind.tell(top)),
    draw('text', { x: 0, y: height + 15 }, `${duration(shownSpan)} ago`),
    draw('text', { x: width, y: height + 15, class: 'end' }, 'now'),
  );
  say(when, pointed !== null ? moment(pointed) : kind.quantity === 'lag' ? 'while this page is open' : '');
  match(legend, state.servers, ({ id }) => id, legendEntry, (entry, server) => {
    const index = state.servers.indexOf(server), sample = sampleAt(all[index] ?? [], pointed ?? state.time);
    const value = sample?.[kind.quantity] ?? null;
    entry.querySelector('path')?.setAttribute('class', lineClass(index));
    const told = entry.querySelector('span');
    if (told) say(told, value === null ? '–' : kind.tell(value));
  });
  set(picture, { 'aria-label': `${kind.title} in the last ${duration(shownSpan)}, at most ${kind.tell(greatest)}` });
}

/** @param {Server} server */
function legendEntry(server) {
  const line = draw('svg', { width: 18, height: 8, 'aria-hidden': 'true' }, draw('path', { d: 'M0 4H18' }));
  return make('li', {}, line, server.id === 0 ? '' : `Server ${server.id}: `, make('span'));
}

/**
 * A server keeps its colour and its dashes, whoever leads.
 * @param {number} index
 */
function lineClass(index) {
  return `trace dash-${index % 5}`;
}

/**
 * @param {Incident} incident
 * @param {(time: number) => number} x
 * @param {number} height
 */
function incidentMark(incident, x, height) {
  const left = x(incident.from), isElection = incident.kind === 'election';
  // An election ends an outage, so their signs stand at different heights.
  return draw('g', { class: incident.kind }, draw('title', {}, incidentText(incident)),
    draw('rect', { x: left, y: 14, width: Math.max(isElection ? 1 : 3, x(incident.to) - left), height: height - 14 }),
    draw('text', { x: left, y: { outage: 10, election: 24, absence: 38 }[incident.kind] }, incidentSigns[incident.kind]));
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
    const value = sample[quantity] ?? null;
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
 * The table has ten lines for the time that the graphs show.
 * @param {State} state
 */
function fillFigures(state) {
  const details = /** @type {HTMLDetailsElement} */ (byID('figures'));
  const body = details.querySelector('tbody');
  if (!details.open || !body) return;
  const times = Array.from({ length: 10 }, (_, step) => state.time - step * shownSpan / 10);
  body.replaceChildren(...times.map((time) => {
    const values = graphKinds.map(({ quantity, tell }) => {
      const known = state.servers.flatMap(({ id }) => sampleAt(series(id, quantity), time)?.[quantity] ?? []);
      const value = quantity === 'load' || quantity === 'clients' ? known.reduce((sum, each) => sum + each, 0) : Math.max(...known);
      return make('td', {}, known.length === 0 ? 'unknown' : tell(value));
    });
    return make('tr', {}, make('th', { scope: 'row' }, moment(time)), ...values);
  }));
}
