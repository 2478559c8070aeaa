// The last hour, as the servers remember it: their samples, and the elections and outages that follow from their leaders.

const HOUR = 3600 * 1000;

/**
 * @typedef {{ id: number, samples: (Sample & { age: number })[], leaders: { age: number, leader: number | null }[] }} ServerPast
 * @typedef {{ kind: 'election' | 'outage' | 'absence', from: number, to: number, server: number | null }} Incident
 */

/** @type {Map<number, Sample[]>} */
const pastSamples = new Map();
/**
 * The oldest first. One that has not ended goes to Infinity.
 * @type {Incident[]}
 */
let incidents = [];

const pastRepeater = new Repeater(5000, async () => {
  const state = latest;
  if (!state) return;
  const known = state.servers.filter((server) => server.product === 'Aviary').map(({ id }) => pastSamples.get(id)?.at(-1)?.time ?? 0);
  const seconds = Math.ceil(Math.min(HOUR, state.time - Math.min(state.time, ...known) + GAP) / 1000);
  try {
    const { time, servers } = /** @type {{ time: number, servers: ServerPast[] }} */ (await ask('past', { seconds }));
    for (const server of servers) {
      const told = server.samples.map((sample) => ({ ...sample, time: time - sample.age }));
      // Two answers give the same sample slightly different times.
      const first = (told[0]?.time ?? time) - 2000;
      pastSamples.set(server.id, [...(pastSamples.get(server.id) ?? []).filter((each) => each.time > time - HOUR && each.time < first), ...told]);
    }
    const voters = servers.filter(({ id }) => state.servers.some((server) => server.id === id && server.isVoter));
    incidents = [...leaderships(voters, time), ...absences(time)].filter(({ to }) => to > time - HOUR).sort((a, b) => a.from - b.from);
    if (latest && shownView === 'ensemble') drawGraphs(latest);
  } catch (error) {
    // The question for the state tells the user what is wrong.
    if (!(error instanceof Refusal)) throw error;
  }
});

/**
 * Returns the elections, and the times in which most of the servers that remember them had no leader.
 * @param {ServerPast[]} servers
 * @param {number} now
 */
function leaderships(servers, now) {
  const changes = servers.flatMap(({ id, leaders }) => leaders.map(({ age, leader }) => ({ id, leader, time: now - age })));
  /** @type {Map<number, number | null>} */
  const followed = new Map();
  /** @type {Incident[]} */
  const found = [];
  let outage = /** @type {Incident | null} */ (null), last = /** @type {number | null} */ (null);
  for (const { id, leader, time } of changes.sort((a, b) => a.time - b.time)) {
    // Every server looks for a leader when it starts.
    if (leader !== null || followed.has(id)) followed.set(id, leader);
    const isLost = [...followed.values()].filter((each) => each === null).length * 2 > followed.size;
    if (isLost && !outage) {
      outage = { kind: 'outage', from: time, to: Infinity, server: null };
      found.push(outage);
    } else if (!isLost && leader !== null) {
      if (outage || (last !== null && last !== leader)) found.push({ kind: 'election', from: time, to: time, server: leader });
      if (outage) outage.to = time;
      outage = null;
      last = leader;
    }
  }
  // Servers hold their clients' requests through a short election, such as a planned move.
  return found.filter(({ kind, from, to }) => kind !== 'outage' || to - from >= 500);
}

/**
 * Returns the times in which a leader missed a voter.
 * @param {number} now
 */
function absences(now) {
  /** @type {Incident[]} */
  const found = [];
  for (const all of pastSamples.values()) {
    /** @type {Map<number, Incident>} */
    const open = new Map();
    for (const { time, absent = [] } of all) {
      for (const [id, incident] of open) {
        const isClose = time - incident.to < GAP;
        if (isClose) incident.to = time;
        if (!isClose || !absent.includes(id)) open.delete(id);
      }
      for (const id of absent.filter((each) => !open.has(each))) {
        const incident = /** @type {Incident} */ ({ kind: 'absence', from: time, to: time, server: id });
        open.set(id, incident);
        found.push(incident);
      }
    }
    for (const incident of open.values()) if (now - incident.to < GAP) incident.to = Infinity;
  }
  return found;
}

/** @param {Incident} incident */
function incidentLength({ from, to }) {
  return to === Infinity ? 'until now' : `for ${to - from < 1000 ? milliseconds(to - from) : duration(to - from)}`;
}

/** @param {Incident} incident */
function incidentText(incident) {
  const { kind, from, server } = incident;
  if (kind === 'election') return `${moment(from)} Server ${server} elected`;
  return `${moment(from)} ${kind === 'outage' ? 'No leader' : `Server ${server} away`} ${incidentLength(incident)}`;
}

/**
 * Returns what a server remembers, and then what the page has seen. No server knows its own lag.
 * @param {number} id
 * @param {Quantity} quantity
 */
function series(id, quantity) {
  const past = quantity === 'lag' ? [] : pastSamples.get(id) ?? [], end = past.at(-1)?.time ?? 0;
  return [...past, ...(samples.get(id) ?? []).filter(({ time }) => time > end)];
}
