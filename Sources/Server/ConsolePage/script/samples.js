// The figures that the page itself has seen. Servers tell counters, and two answers make a rate.

/** Two samples that are farther apart have a gap between them: the page was hidden. */
const GAP = 15 * 1000;

/**
 * @typedef {'load' | 'latency' | 'clients' | 'sync' | 'memory' | 'lag'} Quantity
 * @typedef {{ time: number, absent?: number[] } & Partial<Record<Quantity, number | null>>} Sample
 */

/** @type {Map<number, Sample[]>} */
const samples = new Map();
/** @type {State | null} */
let latest = null;

/**
 * Returns how much a counter has grown; null if it is unknown or has begun anew.
 * @param {number | null | undefined} before
 * @param {number | null | undefined} now
 */
function growth(before, now) {
  return typeof before === 'number' && typeof now === 'number' && now >= before ? now - before : null;
}

/**
 * Returns the mean latency of the requests since the last answer. A server that tells no sums tells the mean since its start.
 * @param {Server | undefined} before
 * @param {Server} now
 */
function recentLatency(before, now) {
  if (typeof now.latencySum !== 'number') return now.latencyAverage;
  const sum = growth(before?.latencySum, now.latencySum), requests = growth(before?.latencyCount, now.latencyCount);
  return sum === null || requests === null ? null : requests === 0 ? 0 : sum / requests;
}

/** @param {State} state */
function keep(state) {
  const seconds = latest ? (state.time - latest.time) / 1000 : 0;
  // The clock of the server was set back.
  if (seconds < 0) samples.clear();
  if (latest && seconds <= 0) return;
  const isClose = latest !== null && latest.asked === state.asked && seconds * 1000 < GAP;
  for (const server of state.servers) {
    const before = isClose ? latest?.servers.find(({ id }) => id === server.id) : undefined;
    const received = growth(before?.received, server.received);
    const all = (samples.get(server.id) ?? []).filter(({ time }) => time > state.time - HOUR);
    all.push({ time: state.time, load: received === null ? null : received / seconds, latency: recentLatency(before, server), lag: server.lag,
      clients: server.connections, sync: server.syncAverage, memory: server.memory });
    samples.set(server.id, all);
  }
  for (const id of samples.keys()) if (!state.servers.some((server) => server.id === id)) samples.delete(id);
}

/**
 * @param {Quantity} quantity
 * @param {number} id
 */
function lastSample(quantity, id) {
  return samples.get(id)?.at(-1)?.[quantity] ?? null;
}

/**
 * Returns the sample that is nearest to a time.
 * @param {Sample[]} all
 * @param {number} time
 */
function sampleAt(all, time) {
  const near = all.filter((sample) => Math.abs(sample.time - time) < GAP / 2);
  return near.reduce((/** @type {Sample | null} */ best, each) => (best && Math.abs(best.time - time) <= Math.abs(each.time - time) ? best : each), null);
}
