// The first view: the ensemble as a picture, its servers, and what is wrong.

/** The labels of the cells, which a narrow page shows before the values. */
const serverColumns = ['Server', 'Behind', 'Clients', 'Requests', 'Latency', 'Free disk', 'Running for', 'Version'];

/** @param {Server} server */
function serverRow(server) {
  const cells = serverColumns.map((label, index) => make(index === 0 ? 'th' : 'td', { 'data-label': label, scope: index === 0 ? 'row' : null }));
  cells[0]?.append(make('b'), ' ', make('span', { class: 'told' }), make('span', { class: 'state' }));
  cells[1]?.classList.add('way');
  return make('tr', { 'data-id': server.id }, ...cells);
}

/**
 * Returns the address of a server's own page, if it is one of the web.
 * @param {Server} server
 */
function consoleAddress(server) {
  return server.console !== null && /^https?:\/\/[^/]/.test(server.console) ? server.console : null;
}

/**
 * @param {HTMLElement} row
 * @param {Server} server
 */
function fillServer(row, server) {
  const [first, way, ...rest] = /** @type {HTMLElement[]} */ (Array.from(row.children));
  if (!first || !way) return;
  const isLeader = look(server) === 'leader';
  row.className = look(server);
  const [id, host, state] = Array.from(first.children);
  if (id) say(id, server.id === 0 ? '' : String(server.id));
  if (host) {
    const text = plain(server.clientPort === null ? server.host : `${server.host}:${server.clientPort}`);
    const target = consoleAddress(server);
    if (host.textContent !== text || Boolean(host.querySelector('a')) !== Boolean(target)) {
      host.replaceChildren(target ? make('a', { href: target, title: 'Open the console of this server', rel: 'noreferrer' }, text) : text);
    }
  }
  if (state) say(state, server.zone ? `${stateName(server)}, zone ${plain(server.zone)}` : stateName(server));
  if (state) set(state, { 'data-health': serverHealth(server) });
  say(way, isLeader || isSilent(server) ? '–' : server.lag === null ? 'unknown' : server.lag === 0 ? 'up to date' : counted(server.lag, 'change'));
  const values = [count(server.connections), ratePerSecond(server), milliseconds(latencyNow(server)), bytes(server.diskFree), duration(server.uptime), release(server)];
  rest.forEach((cell, index) => {
    const value = isSilent(server) ? '–' : values[index] ?? '';
    say(cell, value);
    set(cell, { class: value === 'unknown' || value === '–' ? 'blank' : null });
  });
  set(rest.at(-1) ?? row, { title: server.version === null ? null : plain(server.version) });
}

/**
 * Returns the product and its release, without the commit and the day that its version names too.
 * @param {Server} server
 */
function release(server) {
  const version = server.version ?? '', found = /^([\d.]+)(?:-aviary-([\d.]+))?/.exec(version);
  return [server.product ?? '', found?.[2] ?? found?.[1] ?? version].map(plain).join(' ').trim() || 'unknown';
}

/** @param {Server} server */
function ratePerSecond(server) {
  const rate = lastSample('load', server.id);
  return rate === null ? (server.received === null ? 'unknown' : '–') : `${figure(rate)}/s`;
}

/** @param {Server} server */
function latencyNow(server) {
  return lastSample('latency', server.id) ?? server.latencyAverage;
}

/** @type {View} */
views.ensemble = {
  title: 'Ensemble',
  show() {
    if (latest) this.heard?.(latest);
  },
  hide() {
    pastRepeater.stop();
  },
  heard(state) {
    const { title: heading, detail } = judge(state);
    say(byID('verdict'), heading);
    say(byID('verdict-detail'), detail);
    set(byID('verdict'), { 'data-health': ensembleHealth(state) });
    drawRing(state);
    set(byID('ensemble'), { 'data-alone': state.servers.some((server) => server.state === 'standalone') });
    match(byID('servers').querySelector('tbody') ?? byID('servers'), state.servers, ({ id }) => id, serverRow, fillServer);
    showOverview(state);
    drawGraphs(state);
    if (!pastRepeater.isOn) void pastRepeater.start();
    const findings = merged(state.findings), urgent = findings.slice(0, 3);
    showFindings(byID('urgent'), urgent);
    const more = byID('urgent-more');
    more.hidden = findings.length <= urgent.length;
    if (more.firstElementChild) say(more.firstElementChild, `All ${count(findings.length)} findings`);
    const events = sortedEvents(state);
    showEvents(byID('recent'), events.slice(0, 6));
    byID('recent-more').hidden = events.length <= 6;
  },
};
