// The basic figures of the ensemble. Where servers differ, the worst one counts.

/** @typedef {{ label: string, value: string, detail?: string, health?: Health }} Tile */

const DAY = 24 * HOUR;

/**
 * Returns the greatest or the least value of all servers, and who has it.
 * @param {State} state
 * @param {keyof Server} name
 * @param {'most' | 'least'} end
 */
function extreme(state, name, end) {
  const known = state.servers.filter((server) => typeof server[name] === 'number').sort((a, b) => Number(a[name]) - Number(b[name]));
  const server = known.at(end === 'most' ? -1 : 0);
  return { value: server ? Number(server[name]) : null, detail: server && state.servers.length > 1 ? `${end}: server ${server.id}` : '' };
}

/**
 * @param {State} state
 * @returns {Tile}
 */
function certificateTile(state) {
  const label = 'Certificates', { value, detail } = extreme(state, 'certificateSecondsLeft', 'least');
  if (value === null) return { label, value: 'none known' };
  if (value <= 0) return { label, value: 'expired', detail: `${duration(-value * 1000)} ago`, health: 'bad' };
  const left = value * 1000;
  return { label, value: `${left < DAY ? duration(left) : counted(Math.floor(left / DAY), 'day')} left`, detail, health: left < 30 * DAY ? 'warn' : 'good' };
}

/**
 * @param {State} state
 * @returns {Tile}
 */
function backupTile(state) {
  const told = state.servers.filter((each) => typeof (each.backupLagSeconds ?? each.backupTrialOk) === 'number');
  const label = 'Backup', server = told.find(({ id }) => id === state.leader) ?? told[0];
  if (!server) return { label, value: 'none known' };
  const lag = server.backupLagSeconds ?? null, trial = server.backupTrialOk ?? null, age = server.backupTrialAgeSeconds ?? null;
  const behind = lag === null ? 'lag unknown' : `${duration(lag * 1000)} behind`, when = age === null ? '' : ` ${duration(age * 1000)} ago`;
  if (trial === 0) return { label, value: 'trial failed', detail: `tried${when}; ${behind}`, health: 'bad' };
  return { label, value: behind, detail: trial === null ? 'no trial restore yet' : `trial passed${when}`, health: lag === null || lag > 60 ? 'warn' : 'good' };
}

/** @param {State} state */
function showOverview(state) {
  const memory = extreme(state, 'memory', 'most'), disk = extreme(state, 'diskFree', 'least'), sync = extreme(state, 'syncAverage', 'most');
  /** @type {Tile[]} */
  const tiles = [
    { label: 'Znodes', value: count(extreme(state, 'znodes', 'most').value) },
    { label: 'Data', value: bytes(extreme(state, 'dataSize', 'most').value) },
    { label: 'Memory', value: bytes(memory.value), detail: memory.detail },
    { label: 'Free disk', value: bytes(disk.value), detail: disk.detail, health: disk.value === null ? undefined : disk.value < 2 ** 30 ? 'warn' : 'good' },
    { label: 'Sync time', value: milliseconds(sync.value), detail: sync.detail, health: sync.value === null ? undefined : sync.value > 20 ? 'warn' : 'good' },
    certificateTile(state), backupTile(state),
  ];
  const silence = extreme(state, 'supervisorAgeSeconds', 'least').value;
  if (silence !== null) tiles.push({ label: 'Supervisor', value: silence < 120 ? 'runs' : 'silent', detail: `heartbeat ${duration(silence * 1000)} ago`, health: silence < 120 ? 'good' : 'warn' });
  match(byID('overview'), tiles, (tile) => JSON.stringify(tile), ({ label, value, detail = '', health }) => (
    make('li', {}, make('small', {}, label), make('b', { 'data-health': health }, value), make('small', {}, detail))));
}
