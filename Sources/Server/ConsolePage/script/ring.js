// The ensemble as a ring: an arc for each voting server, a thin one outside for each observer, and how many may still fail.

/**
 * Returns the point of a circle at a part of a turn, from the top.
 * @param {number} radius
 * @param {number} turn
 */
function point(radius, turn) {
  const angle = (turn - 0.25) * 2 * Math.PI;
  return `${(100 + radius * Math.cos(angle)).toFixed(2)} ${(100 + radius * Math.sin(angle)).toFixed(2)}`;
}

/**
 * @param {number} radius
 * @param {number} from
 * @param {number} to
 */
function arc(radius, from, to) {
  return `M${point(radius, from)}A${radius} ${radius} 0 ${to - from > 0.5 ? 1 : 0} 1 ${point(radius, to)}${to - from > 0.99 ? 'Z' : ''}`;
}

/**
 * @param {Server[]} servers
 * @param {number} radius of the arcs
 * @param {number} labels radius of their numbers; 0: they have none
 * @param {string} kind
 */
function arcs(servers, radius, labels, kind) {
  const share = 1 / servers.length;
  const gap = servers.length === 1 ? 0.0001 : Math.min(0.012, share / 4);
  return servers.flatMap((server, index) => {
    // The first arc has its middle at the top.
    const from = (index - 0.5) * share + gap, to = (index + 0.5) * share - gap;
    const [x = '', y = ''] = point(labels, index * share).split(' ');
    const sign = { leader: '★', follower: '', late: '▲', lost: '▲', silent: '✕', vague: '?' }[look(server)];
    const line = draw('path', { d: arc(radius, from, to), class: `${kind} ${look(server)}` });
    return labels === 0 || servers.length > 15 ? [line] : [line, draw('text', { x, y, class: `number ${look(server)}` }, `${sign}${server.id || ''}`)];
  });
}

/** @param {State} state */
function drawRing(state) {
  const ring = byID('ring');
  const voters = state.servers.filter((server) => server.isVoter), observers = state.servers.filter((server) => !server.isVoter);
  const isLost = !hasMajority(state);
  const mayFail = state.servers.some((server) => server.state === 'standalone') ? 0 : state.mayFail;
  const value = isLost ? 'no' : mayFail === null ? '?' : String(mayFail);
  const parts = [
    ...arcs(voters, 76, 76, 'voter'), ...arcs(observers, 97, 0, 'observer'),
    draw('text', { x: 100, y: 104, class: isLost ? 'value lost' : 'value' }, value),
    draw('text', { x: 100, y: 122, class: 'unit' }, isLost ? (state.servers.some(isSilent) ? 'majority' : 'leader') : 'may fail'),
  ];
  const told = state.servers.map((server) => `server ${server.id} ${stateName(server)}${look(server) === 'late' ? ', but is behind' : ''}`).join(', ');
  const label = `${isLost ? 'No majority' : mayFail === null ? 'Unknown how many servers may fail' : `${counted(mayFail, 'more server')} may fail`}: ${told}`;
  if (ring.getAttribute('aria-label') === label) return;
  set(ring, { 'aria-label': label });
  ring.replaceChildren(...parts);
}
