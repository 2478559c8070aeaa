// What the figures of an ensemble mean: the sentence at the top of the page.

/** @typedef {{ title: string, detail: string, isBad: boolean }} Verdict */
/** @typedef {'good' | 'warn' | 'bad'} Health Each has a colour and a sign. */

/** @param {Server} server */
function isSilent(server) {
  return server.state === 'unreachable';
}

/** @param {State} state */
function hasMajority(state) {
  if (state.servers.some(({ state: each }) => each === 'standalone' || each === 'leader')) return true;
  return state.leader !== null && !state.servers.some((server) => server.state === 'no-quorum');
}

/**
 * @param {State} state
 * @returns {Verdict}
 */
function judge(state) {
  const { servers, mayFail, leader } = state;
  const ids = (/** @type {Server[]} */ some) => some.map(({ id }) => id);
  const silent = servers.filter(isSilent), late = servers.filter((server) => server.isLate);
  if (servers.length === 1 && hasMajority(state)) {
    return { title: 'One server, which works', detail: 'It has no others beside it: while it is stopped, clients get no answers.', isBad: false };
  }
  if (!hasMajority(state)) return judgeLost(servers.filter((server) => server.isVoter));
  const spare = mayFail === null ? '' : mayFail === 0
    ? 'No further server may fail: the next failure would stop the ensemble.'
    : `${counted(mayFail, 'more server', 'more servers')} may fail.`;
  // A follower names a frozen leader until its timeout. A firewall can also hide a leader that works.
  const leads = silent.some(({ id }) => id === leader) ? `The last known leader is server ${leader}.` : `Server ${leader} leads.`;
  const detail = [leader === null ? 'The leader is unknown.' : leads, spare].join(' ');
  if (silent.length > 0) return { title: `${subject(ids(silent))} ${silent.length === 1 ? 'does' : 'do'} not answer`, detail, isBad: true };
  const [last] = late;
  // A screen reader reads each new title, so the title has no number that changes all the time.
  if (last && late.length === 1) return { title: `Server ${last.id} is behind`, detail: `It lacks ${counted(last.lag ?? 0, 'change')}. ${detail}`, isBad: true };
  if (late.length > 1) return { title: `${subject(ids(late))} are behind`, detail, isBad: true };
  const lost = servers.filter((server) => look(server) === 'lost');
  if (lost.length > 0) return { title: `${subject(ids(lost))} ${lost.length === 1 ? 'does' : 'do'} not follow the leader`, detail, isBad: true };
  const hidden = servers.filter((server) => server.state === null);
  if (hidden.length > 0) {
    const why = 'the configuration does not name the client port';
    return { title: 'All known servers answer', detail: `${detail} ${subject(ids(hidden))} cannot be asked: ${why}.`, isBad: false };
  }
  const unknown = servers.filter((server) => server.lag === null && server.id !== leader);
  if (unknown.length > 0) {
    const words = unknown.length === 1 ? 'does not tell how far behind it is' : 'do not tell how far behind they are';
    return { title: 'All servers answer', detail: `${detail} ${subject(ids(unknown))} ${words}.`, isBad: false };
  }
  return { title: 'All servers are up to date', detail, isBad: false };
}

/**
 * @param {Server[]} voters
 * @returns {Verdict}
 */
function judgeLost(voters) {
  const here = voters.filter((server) => !isSilent(server)).length;
  if (here * 2 > voters.length) {
    const detail = 'Clients wait until the servers have chosen a leader. That takes less than a second, unless they cannot reach each other.';
    return { title: 'No leader: clients get no answers', detail, isBad: true };
  }
  const detail = `${count(here)} of ${counted(voters.length, 'voting server')} ${here === 1 ? 'answers' : 'answer'}, and a leader needs more than half. `
    + 'Start the missing servers, and the ensemble continues.';
  return { title: 'No majority: clients get no answers', detail, isBad: true };
}

/** @param {number[]} ids of servers */
function subject(ids) {
  return ids.length > 4 ? counted(ids.length, 'server') : `Server${ids.length === 1 ? '' : 's'} ${listed(ids)}`;
}

/**
 * What the state of a server is called on the page.
 * @param {Server} server
 */
function stateName(server) {
  const names = { leader: 'leads', follower: 'follows', observer: 'observes', standalone: 'alone', 'read-only': 'answers reads only',
    'no-quorum': 'has no majority', unreachable: 'does not answer' };
  return names[/** @type {keyof typeof names} */ (server.state)] ?? plain(server.state ?? 'unknown');
}

/**
 * How the ring and the table draw a server.
 * @param {Server} server
 */
function look(server) {
  if (server.state === 'leader' || server.state === 'standalone') return 'leader';
  if (isSilent(server)) return 'silent';
  if (server.state === 'no-quorum' || server.state === 'read-only') return 'lost';
  if (server.state === null) return 'vague';
  return server.isLate ? 'late' : 'follower';
}

/**
 * @param {Server} server
 * @returns {Health | null} null: it cannot be asked
 */
function serverHealth(server) {
  return /** @type {const} */ ({ leader: 'good', follower: 'good', late: 'warn', lost: 'warn', silent: 'bad', vague: null })[look(server)];
}

/**
 * @param {State} state
 * @returns {Health}
 */
function ensembleHealth(state) {
  return !hasMajority(state) || state.servers.some(isSilent) ? 'bad' : judge(state).isBad ? 'warn' : 'good';
}
