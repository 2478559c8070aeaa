// The sessions of all clients, each with its ephemeral znodes and its watches.

/** Sessions that are asked for without a click. */
const SESSIONS_MAX = 10000;

/** @type {Client[]} */
let clients = [];
/** @type {Client[]} */
let narrowed = [];
/**
 * The session after which the next answer begins.
 * @type {string | null}
 */
let clientsNext = null;
let clientsTime = 0;
/** @type {string | null} */
let chosenClient = null;
/**
 * The latest loading. An earlier one stops when it notices.
 * @type {object}
 */
let clientsTurn = {};

const clientRows = new Rows(byID('clients-rows'), (index) => {
  const client = narrowed[index];
  if (!client) return make('div', { class: 'row' });
  const server = client.server === null ? 'unknown' : client.server === 0 ? '–' : String(client.server);
  const cells = [make('a', { href: sessionAddress(client.id), 'aria-current': client.id === chosenClient ? 'true' : null }, named(client.id)),
    clientName(client), server, client.idle === null ? 'unknown' : duration(client.idle),
    milliseconds(client.latencyAverage), count(client.ephemeralCount), count(client.watchCount)];
  return make('div', { class: 'row', role: 'row', 'aria-rowindex': index + 2 }, ...cells.map((cell) => make('span', { role: 'cell' }, cell)));
});

const narrowInput = /** @type {HTMLInputElement} */ (byID('narrow-text'));

/** @param {string} id */
function sessionAddress(id) {
  return address('sessions', [id], narrowInput.value === '' ? {} : { find: narrowInput.value });
}

/** @param {Client} client */
function clientName(client) {
  if (client.address !== null) return named(client.name ? `${client.name} at ${client.address}` : client.address);
  return make('i', {}, isHiddenID(client.id) ? 'hidden' : 'not connected');
}

/**
 * @param {Client} client
 * @param {string} text in small letters
 */
function isFound(client, text) {
  return [client.id, client.address ?? '', client.name ?? '', ...client.ephemerals, ...(client.watches ?? [])].some((each) => each.toLowerCase().includes(text));
}

function narrow() {
  const text = narrowInput.value.trim().toLowerCase();
  narrowed = text === '' ? clients : clients.filter((client) => isFound(client, text));
  set(byID('clients'), { 'aria-rowcount': narrowed.length + 1 });
  clientRows.show(narrowed.length);
}

/** @param {number} total */
function tellClients(total) {
  const shown = narrowed.length === clients.length ? counted(total, 'session') : `${count(narrowed.length)} of ${counted(total, 'session')}`;
  say(byID('sessions-state'), `${shown}, as of ${moment(clientsTime)}${clients.length < total ? `. The first ${count(clients.length)} are here` : ''}`);
}

async function loadClients() {
  const turn = {};
  clientsTurn = turn;
  /** @type {Client[]} */
  const loaded = [];
  clientsNext = null;
  try {
    do {
      const answer = /** @type {{ sessions: Client[], count: number, next: string | null, silent: number[] }} */ (await ask('sessions', { after: clientsNext, count: 500 }));
      if (clientsTurn !== turn) return;
      loaded.push(...answer.sessions);
      clientsNext = answer.sessions.length > 0 ? answer.next : null;
      clients = loaded;
      clientsTime = Date.now();
      narrow();
      tellClients(Math.max(answer.count, loaded.length));
      tellHidden(answer.silent);
    } while (clientsNext !== null && loaded.length < SESSIONS_MAX);
  } catch (error) {
    if (clientsTurn === turn) say(byID('sessions-state'), reason(error));
  }
  showClient();
}

/** @param {number[]} silent */
function tellHidden(silent) {
  const parts = clients.some((client) => isHiddenID(client.id)) ? hiddenNote('The ids and addresses of clients are hidden.') : [];
  if (silent.length > 0) parts.unshift(`${subject(silent)} ${silent.length === 1 ? 'does' : 'do'} not tell about clients. `);
  note('sessions-note', ...parts);
}

/**
 * Returns a list of links to znodes.
 * @param {string} heading
 * @param {string[] | null} paths
 * @param {number | null} total
 */
function pathList(heading, paths, total) {
  const title = make('h3', {}, `${heading} ${total === null ? '' : `(${count(total)})`}`);
  if (paths === null) return [title, make('p', { class: 'empty' }, 'Its server does not tell.')];
  const more = (total ?? 0) - paths.length;
  return [title, ...(paths.length === 0 && more <= 0 ? [make('p', { class: 'empty' }, 'None')] : []),
    make('ul', { class: 'paths' }, ...paths.map((path) => make('li', {}, znodeLink(path)))),
    ...(more > 0 ? [make('p', { class: 'state' }, `and ${count(more)} more`)] : [])];
}

function showClient() {
  const article = byID('session');
  set(byID('sessions'), { 'data-chosen': chosenClient !== null });
  if (chosenClient === null) {
    article.replaceChildren(make('p', { class: 'empty' }, 'Choose a session to see its ephemeral znodes and its watches.'));
    return;
  }
  const back = make('a', { class: 'back', href: address('sessions', [], narrowInput.value === '' ? {} : { find: narrowInput.value }) }, 'Back to all sessions');
  const client = clients.find(({ id }) => id === chosenClient);
  const heading = make('h2', {}, named(chosenClient));
  if (!client) {
    article.replaceChildren(back, heading, make('p', { class: 'empty' }, clientsTime === 0 ? 'Loading …' : 'This session has ended, or no server tells of it.'));
    return;
  }
  article.replaceChildren(back, heading, factList([
    ['Client', clientName(client)],
    ['Server', client.server === null ? 'unknown' : client.server === 0 ? 'this one' : String(client.server)],
    ['Silent for', duration(client.idle)],
    ['Expires after', client.timeout === null ? 'unknown' : `${duration(client.timeout)} of silence`],
    ['Requests', count(client.received)],
    ['Mean latency', milliseconds(client.latencyAverage)],
  ]), ...pathList('Ephemeral znodes', client.ephemerals, client.ephemeralCount), ...pathList('Watches', client.watches, client.watchCount));
}

/** @type {View} */
views.sessions = {
  title: 'Sessions',
  show(target) {
    const text = target.query.get('find') ?? '';
    if (document.activeElement !== narrowInput) narrowInput.value = text;
    const before = chosenClient;
    chosenClient = target.rest.join('/') || null;
    if (chosenClient !== null) title(`Session ${chosenClient}`);
    if (clientsTime === 0 || before === chosenClient) void loadClients();
    else narrow();
    showClient();
  },
};

narrowInput.addEventListener('input', () => {
  narrow();
  tellClients(clients.length);
  announce(counted(narrowed.length, 'session'));
  const find = narrowInput.value;
  history.replaceState(null, '', address('sessions', chosenClient === null ? [] : [chosenClient], find === '' ? {} : { find }));
});
byID('narrow').addEventListener('submit', (event) => event.preventDefault());
byID('sessions-again').addEventListener('click', () => void loadClients());
