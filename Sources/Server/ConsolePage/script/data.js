// Asks the server for data, with the credentials of the user. A null in an answer means: not known.

/**
 * @typedef {{ id: number, isVoter: boolean, host: string, clientPort: number | null, state: string | null, product: string | null,
 *   version: string | null, zxid: string | null, lag: number | null, isLate: boolean | null, connections: number | null, outstanding: number | null,
 *   received: number | null, sent: number | null, latencyAverage: number | null, latencyMax: number | null,
 *   latencySum?: number | null, latencyCount?: number | null, znodes: number | null, watches: number | null,
 *   dataSize: number | null, uptime: number | null, syncAverage: number | null, console: string | null, memory?: number | null,
 *   zone?: string | null, supervisorAgeSeconds?: number | null,
 *   diskFree?: number | null, certificateSecondsLeft?: number | null, backupLagSeconds?: number | null, backupTrialOk?: number | null,
 *   backupTrialAgeSeconds?: number | null }} Server
 * @typedef {{ code: string, severity: string, server: number | null, text: string, remedy: string | null, znodes?: string[] }} Finding
 * @typedef {{ time: number, server: number | null, text: string }} Happening
 * @typedef {{ ensemble: string | null, asked: number, time: number, user: string | null, isAdministrator: boolean,
 *   mayChange: boolean, leader: number | null, mayFail: number | null, voters: number, answering: number, servers: Server[],
 *   findings: Finding[], findingsOf: string, findingsTime: number | null, events: Happening[] }} State
 * @typedef {{ scheme: string, id: string, permissions: string }} Access
 * @typedef {{ name: string, childCount: number | null, dataLength: number | null, isEphemeral: boolean | null }} Child
 * @typedef {{ path: string, czxid: string, mzxid: string, pzxid: string, ctime: number, mtime: number, version: number,
 *   cversion: number, aversion: number, owner: string | null, dataLength: number, childCount: number, data: string | null,
 *   acl: Access[] | null, children: Child[], next: string | null }} Znode
 * @typedef {{ id: string, server: number | null, address: string | null, timeout: number | null, idle: number | null,
 *   received: number | null, latencyAverage: number | null, name?: string | null, ephemeralCount: number, ephemerals: string[],
 *   watchCount: number | null, watches: string[] | null }} Client
 * @typedef {{ name: string, session: string | null, address: string | null, since: number | null, label: string | null }} Member
 * @typedef {{ path: string, kind: string, count: number, members: Member[] }} Queue
 * @typedef {{ key: string | null, partner: string | null, requestsPerSecond: number, bytesPerSecond: number, timeShare: number,
 *   notificationsPerSecond: number, sessionsPerSecond: number, share: number, shareOf: string, quotaShare?: number }} User
 */

/** The page is at /console, or behind a proxy under another path that ends so. */
const dataFolder = `${location.pathname.replace(/\/+$/, '')}/data/`;
const credentialKey = 'aviary.authorization';

/** What the server said instead of the data, or why there was no answer. */
class Refusal extends Error {
  /**
   * @param {number} status 0 without an answer
   * @param {string} text
   * @param {boolean} [isBroken] whether the connection has broken
   */
  constructor(status, text, isBroken = false) {
    super(text);
    this.status = status;
    this.isBroken = isBroken;
  }
}

/**
 * Returns the bytes of a text in UTF-8, each as a character, as HTTP headers and base64 need them.
 * @param {string} text
 */
function octets(text) {
  return Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join('');
}

/** @returns {Record<string, string>} */
function credentials() {
  const stored = sessionStorage.getItem(credentialKey);
  return stored ? { Authorization: `digest ${octets(stored)}` } : {};
}

/**
 * @param {string} kind
 * @param {Record<string, string | number | null | undefined>} [parameters]
 * @returns {Promise<any>}
 */
async function ask(kind, parameters = {}) {
  const query = new URLSearchParams();
  for (const [key, value] of Object.entries(parameters)) if (value !== null && value !== undefined) query.set(key, String(value));
  const address = `${kind}?${query}`;
  try {
    return await request(address, { headers: credentials() });
  } catch (error) {
    // A browser drops its requests when the machine changes its network.
    if (!(error instanceof Refusal) || !error.isBroken) throw error;
    return request(address, { headers: credentials() });
  }
}

/**
 * @param {{ kind: string, path: string, data?: string, version?: number }} change
 * @returns {Promise<any>}
 */
function post(change) {
  const headers = { ...credentials(), 'Content-Type': 'application/json' };
  return request('change', { method: 'POST', headers, body: JSON.stringify(change) });
}

/**
 * @param {string} address
 * @param {RequestInit} options
 */
async function request(address, options) {
  let response, answer;
  const limit = new AbortController();
  const timer = setTimeout(() => limit.abort(), 15000);
  try {
    response = await fetch(dataFolder + address, { ...options, cache: 'no-store', redirect: 'error', signal: limit.signal });
    answer = await response.json();
  } catch {
    if (response && !response.ok) throw new Refusal(response.status, `The server answered with the status ${response.status}.`);
    const isLate = limit.signal.aborted;
    throw new Refusal(0, isLate ? 'The server did not answer within 15 seconds.' : 'The server does not answer.', !isLate);
  } finally {
    clearTimeout(timer);
  }
  if (!response.ok) throw new Refusal(response.status, plain(String(answer?.error ?? `The server answered with the status ${response.status}.`)));
  return answer;
}

/**
 * Returns what went wrong, as a sentence.
 * @param {unknown} error
 */
function reason(error) {
  if (!(error instanceof Refusal)) throw error;
  return error.message;
}

/** Repeats a task while its view is shown. While the page is hidden, it waits, or repeats the task less often. */
class Repeater {
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  timer;
  isOn = false;
  isBusy = false;

  /**
   * @param {number} interval in ms
   * @param {() => Promise<void>} task
   * @param {number | null} [hiddenInterval] in ms; null: it waits until the page is shown
   */
  constructor(interval, task, hiddenInterval = null) {
    this.interval = interval;
    this.task = task;
    this.hiddenInterval = hiddenInterval;
    document.addEventListener('visibilitychange', () => {
      if (this.isOn && !document.hidden) void this.run();
    });
  }

  start() {
    this.isOn = true;
    return this.run();
  }

  stop() {
    this.isOn = false;
    clearTimeout(this.timer);
  }

  async run() {
    clearTimeout(this.timer);
    if (this.isBusy) return;
    this.isBusy = true;
    try {
      await this.task();
    } finally {
      this.isBusy = false;
      const interval = document.hidden ? this.hiddenInterval : this.interval;
      if (this.isOn && interval !== null) this.timer = setTimeout(() => void this.run(), interval);
    }
  }
}
