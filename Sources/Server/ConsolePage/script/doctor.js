// What is wrong, with the command that repairs it, and what happened.

/** The most events that are in the document. */
const EVENTS_MAX = 500;

/** @param {Finding} finding */
function severityOf(finding) {
  return ['error', 'warning'].includes(finding.severity) ? finding.severity : 'note';
}

/**
 * Returns the findings in groups that differ only in their server.
 * @param {Finding[]} findings
 */
function merged(findings) {
  /** @type {Map<string, Finding[]>} */
  const equal = new Map();
  for (const finding of findings) {
    const key = JSON.stringify([finding.code, finding.severity, sharedText(finding)]);
    equal.set(key, [...equal.get(key) ?? [], finding]);
  }
  return [...equal.values()];
}

/**
 * Returns the findings with each repair once: `resume 1 2` also stands for `resume 1` and `resume 2`.
 * @param {Finding[][]} findings
 */
function withoutRepeatedRemedies(findings) {
  const all = findings.flat(), words = (/** @type {Finding} */ { remedy }) => (remedy ?? '').replace(/\s+#.*/, '').split(' ');
  const covers = (/** @type {Finding} */ wide, /** @type {Finding} */ narrow) => (
    words(narrow).every((word) => words(wide).includes(word)) && words(wide).every((word) => /^\d+$/.test(word) || words(narrow).includes(word)));
  const isRepeated = (/** @type {Finding} */ finding) => (
    all.some((other, place) => covers(other, finding) && (!covers(finding, other) || place < all.indexOf(finding))));
  return findings.map((equal) => equal.map((finding) => (isRepeated(finding) ? { ...finding, remedy: null } : finding)));
}

/** @param {Finding} finding */
function sharedText(finding) {
  return finding.text.replace(new RegExp(`\\bserver ${finding.server}\\b`), 'the server');
}

/**
 * @param {HTMLElement} parent
 * @param {Finding[][]} findings
 */
function showFindings(parent, findings) {
  match(parent, withoutRepeatedRemedies(findings), (equal) => JSON.stringify(equal), (equal) => {
    const [first] = equal, severity = severityOf(first);
    const ids = [...new Set(equal.flatMap(({ server }) => server || []))], where = ids.length === 0 ? '' : ` – server${ids.length === 1 ? '' : 's'} ${listed(ids)}`;
    const heading = make('b', { 'data-health': { error: 'bad', warning: 'warn' }[severity] }, { error: 'Error', warning: 'Warning' }[severity] ?? 'Note', where);
    const links = [...new Set(equal.flatMap(({ znodes }) => znodes ?? []))].flatMap((path) => [' ', znodeLink(path)]);
    const remedies = [...new Set(equal.flatMap(({ remedy }) => remedy ?? []))].flatMap((remedy) => [command(remedy), ' ']);
    return make('li', { class: severity }, heading, ...links, make('p', {}, named(ids.length > 1 ? sharedText(first) : first.text)), ...remedies);
  });
}

/**
 * Returns the events, the newest first.
 * @param {State} state
 */
function sortedEvents(state) {
  return [...state.events].sort((a, b) => b.time - a.time);
}

/**
 * @param {HTMLElement} parent
 * @param {Happening[]} events
 */
function showEvents(parent, events) {
  const keyOf = (/** @type {Happening} */ event) => `${event.time} ${event.server} ${event.text}`;
  match(parent, events, keyOf, (event) => make('li', {},
    make('time', { datetime: new Date(event.time).toISOString() }, moment(event.time)),
    make('b', {}, event.server === null || event.server === 0 ? '' : `Server ${event.server}`), named(event.text)));
}

/** @type {View} */
views.doctor = {
  title: 'Doctor',
  show() {
    if (latest) this.heard?.(latest);
  },
  heard(state) {
    const found = ['error', 'warning', 'note'].flatMap((each) => {
      const number = merged(state.findings).filter(([finding]) => severityOf(finding) === each).length;
      return number > 0 ? [counted(number, each)] : [];
    });
    say(byID('diagnosis'), found.length > 0 ? listed(found) : state.findingsOf === 'doctor' ? 'Nothing is wrong' : 'The servers report nothing wrong');
    say(byID('diagnosis-age'), state.findingsTime === null ? '' : `Examined ${duration(state.time - state.findingsTime)} ago`);
    if (state.findingsOf === 'doctor') note('doctor-note');
    else note('doctor-note', 'This is what the servers themselves tell. On the machine of the ensemble, the doctor also checks files, disks and settings: ', command('aviary doctor'));
    showFindings(byID('findings'), merged(state.findings));
    const events = sortedEvents(state).slice(0, EVENTS_MAX);
    showEvents(byID('events'), events);
    byID('events-empty').hidden = events.length > 0;
  },
};
