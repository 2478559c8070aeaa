// Starts the page: asks for the state of the ensemble again and again, and follows the address.

/** When the server answered last, by the clock of this machine. */
let answeredAt = 0;

const stateRepeater = new Repeater(2000, async () => {
  try {
    const state = /** @type {State} */ (await ask('state'));
    keep(state);
    latest = state;
    answeredAt = Date.now();
    showAlarm(null);
    showHead(state);
    if (shownView !== null) views[shownView]?.heard?.(state);
  } catch (error) {
    showAlarm(error);
  }
  // 'aviary console' closes its port ten minutes after the last question.
}, 180_000);

/** The verdict of the last answer, which a screen reader hears when it changes. */
let lastVerdict = '';
/** @type {string[]} */
let lastErrors = [];

/** @param {State} state */
function showHead(state) {
  const { title: verdict, isBad } = judge(state);
  const errors = state.findings.filter((finding) => finding.severity === 'error').map(({ text }) => text);
  const news = lastVerdict === verdict ? errors.find((text) => !lastErrors.includes(text)) : verdict;
  if (lastVerdict !== '' && news !== undefined) announce(plain(news));
  lastVerdict = verdict;
  lastErrors = errors;
  say(byID('ensemble-name'), state.ensemble === null ? 'Aviary' : plain(state.ensemble));
  title(shownSubject);
  const server = state.asked === 0 ? '' : `Server ${state.asked}, `;
  say(byID('heard'), isBad && shownView !== 'ensemble' ? verdict : `${server}${moment(state.time)}`);
  set(byID('heard'), { class: isBad && shownView !== 'ensemble' ? 'bad' : null });
  set(document.querySelector('[data-view=ensemble]') ?? document.body, { 'data-health': isBad && ensembleHealth(state) });
  set(document.querySelector('[data-view=doctor]') ?? document.body, { 'data-health': errors.length > 0 ? 'bad' : state.findings.length > 0 && 'warn' });
  note('tree-stale', ...(state.servers.some((each) => each.id === state.asked && look(each) === 'lost') ? ['This server has no leader, so its tree may be out of date.'] : []));
  showAccount(state);
}

/**
 * Says that the server does not answer, and where to look instead.
 * @param {unknown} error null: it answers
 */
function showAlarm(error) {
  document.body.classList.toggle('stale', error !== null);
  title(shownSubject);
  const place = byID('alarm'), parts = error === null ? [] : alarm(error);
  const wanted = parts.map((part) => (typeof part === 'string' ? part : part.textContent)).join('');
  // A screen reader reads each new text.
  if (place.textContent !== wanted) place.replaceChildren(...parts);
}

/**
 * @param {unknown} error
 * @returns {Part[]}
 */
function alarm(error) {
  const text = make('b', {}, reason(error)), status = error instanceof Refusal ? error.status : 0;
  if (status === 401) return [text, ' Sign in again, or open this page with ', command('aviary console')];
  if (status !== 0) return [text];
  const since = answeredAt === 0 ? '' : ` What you see is from ${moment(answeredAt)}.`;
  const others = (latest?.servers ?? []).filter((server) => server.id !== latest?.asked && !isSilent(server) && consoleAddress(server) !== null);
  const links = others.slice(0, 5).flatMap((server) => [' ', make('a', { href: consoleAddress(server), rel: 'noreferrer' }, `Server ${server.id}`)]);
  const next = links.length > 0 ? [' Other servers have this page too:', ...links] : [' To see which servers run: ', command('aviary status'), ' To open this page again: ', command('aviary console')];
  return [text, `${since} The page asks again every two seconds.`, ...next];
}

byID('skip').addEventListener('click', () => byID('main').focus());
addEventListener('hashchange', () => {
  if (takeLogin()) location.reload();
  else follow();
});
byID('figures').addEventListener('toggle', () => {
  if (latest) fillFigures(latest);
});
addEventListener('resize', () => {
  if (latest && shownView === 'ensemble') drawGraphs(latest);
});

takeLogin();
showAccount(null);
follow();
void stateRepeater.start();
