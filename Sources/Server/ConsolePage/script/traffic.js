// Who uses the ensemble: the heaviest clients, paths, watches and kinds of requests.

const groups = {
  client: { column: 'Client', title: 'Clients' },
  application: { column: 'Application', title: 'Applications' },
  path: { column: 'Path', title: 'Paths' },
  watch: { column: 'Watched path', title: 'Watches' },
  kind: { column: 'Request', title: 'Kinds of requests' },
};
/** @type {keyof typeof groups} */
let groupedBy = 'client';

const shareNames = { requests: 'of the requests', bytes: 'of the bytes', received: 'of the bytes received', sent: 'of the bytes sent', time: 'of the time', notifications: 'of the notifications', sessions: 'of the new sessions' };

/** @param {User} user */
function shareText(user) {
  return `${user.share < 0.01 ? 'less than 1\u00a0%' : percent(user.share)} ${shareNames[/** @type {keyof typeof shareNames} */ (user.shareOf)] ?? `of ${plain(user.shareOf)}`}`;
}

/**
 * Returns the name of a user with a link to its sessions or its znode.
 * @param {User} user
 */
function userName(user) {
  if (user.key === null) return make('i', {}, 'hidden');
  if (groupedBy === 'kind') return named(user.key);
  if (groupedBy === 'client' || groupedBy === 'application') return user.key.startsWith('hidden') ? named(user.key) : make('a', { href: address('sessions', [], { find: user.key }) }, named(user.key));
  return user.key.startsWith('/') ? znodeLink(user.key) : named(user.key);
}

/** @param {User} user */
function isLight(user) {
  return user.timeShare < 0.01 && user.bytesPerSecond < 100_000 && user.requestsPerSecond + user.notificationsPerSecond + user.sessionsPerSecond < 10;
}

/** @param {User[]} rows */
function showCulprit(rows) {
  const [first] = rows;
  const heading = byID('culprit');
  // Without load, a few probes and this page itself have the largest shares.
  if (rows.every(isLight) && rows.slice(0, 5).reduce((sum, row) => sum + row.share, 0) >= 0.4) {
    say(heading, 'The ensemble is nearly idle');
    return;
  }
  if (!first || first.share < 0.4) {
    say(heading, rows.length === 0 ? 'Who uses the ensemble' : 'The load is spread');
    return;
  }
  const wanted = `${first.key === null ? 'A hidden one' : plain(first.key)} causes ${shareText(first)}`;
  if (heading.textContent !== wanted) heading.replaceChildren(first.key === null ? 'A hidden one' : pathName(first.key), ` causes ${shareText(first)}`);
}

/** @param {User} user */
function userRow(user) {
  const first = make('th', { scope: 'row' }, userName(user), make('small'));
  const bar = draw('svg', { class: 'bar', 'aria-hidden': 'true', height: 6 }, draw('rect', { width: '100%', height: 6 }), draw('rect', { height: 6 }));
  return make('tr', {}, first, make('td', { class: 'share' }, bar, make('span')), ...[0, 1, 2, 3, 4].map(() => make('td')));
}

/**
 * @param {HTMLElement} row
 * @param {User} user
 */
function fillUser(row, user) {
  const [first, share, ...cells] = Array.from(row.children);
  const partner = first?.querySelector('small'), part = share?.querySelector('rect + rect'), told = share?.querySelector('span');
  const details = [user.quotaShare === undefined ? [] : `${percent(user.quotaShare)} of its quota`, user.partner === null ? [] : `mostly ${plain(user.partner)}`];
  if (partner) say(partner, details.flat().join(', '));
  if (part) set(part, { width: `${Math.min(100, user.share * 100).toFixed(1)}%` });
  if (told) say(told, shareText(user));
  const values = [figure(user.requestsPerSecond), bytes(user.bytesPerSecond), percent(user.timeShare), figure(user.notificationsPerSecond), figure(user.sessionsPerSecond)];
  cells.forEach((cell, index) => say(cell, values[index] ?? ''));
}

const trafficRepeater = new Repeater(2000, async () => {
  const by = groupedBy;
  try {
    const { rows, silent } = /** @type {{ rows: User[], silent: number[] }} */ (await ask('top', { by }));
    if (by !== groupedBy) return;
    const body = byID('users').querySelector('tbody') ?? byID('users');
    // Hidden users have no names that tell them apart.
    match(body, rows.slice(0, 200).map((row, index) => ({ row, index })), ({ row, index }) => `${by} ${row.key ?? `hidden ${index}`}`, ({ row }) => userRow(row), (element, { row }) => fillUser(element, row));
    showCulprit(rows);
    if (rows.length > 0) note('traffic-empty');
    else note('traffic-empty', by === 'watch' ? 'No change has notified a client lately.' : 'No client has sent a request lately.');
    const untold = silent.length === 0 ? [] : [`${subject(silent)} ${silent.length === 1 ? 'does not tell who uses it' : 'do not tell who uses them'}. `];
    note('traffic-note', ...untold, ...(latest?.isAdministrator ? [] : hiddenNote('The addresses of clients, and paths that you may not read, are hidden.')));
  } catch (error) {
    byID('users').querySelector('tbody')?.replaceChildren();
    note('traffic-note', reason(error));
  }
});

/**
 * Returns the words that say how to see what is hidden.
 * @param {string} what
 * @returns {Part[]}
 */
function hiddenNote(what) {
  return [`${what} To see them, sign in as an administrator, or open this page on the machine of the ensemble with `, command('aviary console')];
}

/** @type {View} */
views.traffic = {
  title: 'Traffic',
  show(target) {
    const wanted = target.rest[0] ?? '';
    groupedBy = Object.hasOwn(groups, wanted) ? /** @type {keyof typeof groups} */ (wanted) : 'client';
    for (const link of document.querySelectorAll('#traffic .choices a')) {
      set(link, { 'aria-current': link.getAttribute('href') === address('traffic', [groupedBy]) ? 'true' : null });
    }
    say(byID('users-of'), groups[groupedBy].column);
    title(groups[groupedBy].title);
    void trafficRepeater.start();
  },
  hide() {
    trafficRepeater.stop();
  },
};
