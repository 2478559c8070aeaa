// What is wrong, with the command that repairs it, and what happened.

/** The most events that are in the document. */
const EVENTS_MAX = 500;

/** @param {Finding} finding */
function severityOf(finding) {
  return ['error', 'warning'].includes(finding.severity) ? finding.severity : 'note';
}

/**
 * @param {HTMLElement} parent
 * @param {Finding[]} findings
 */
function showFindings(parent, findings) {
  const keyOf = (/** @type {Finding} */ finding) => JSON.stringify(finding);
  match(parent, findings, keyOf, (finding) => {
    const where = finding.server === null || finding.server === 0 ? '' : ` – server ${finding.server}`;
    const severity = make('b', {}, { error: 'Error', warning: 'Warning', note: 'Note' }[severityOf(finding)] ?? '', where);
    const text = make('p', {}, named(finding.text));
    return make('li', { class: severityOf(finding) }, severity, text, ...(finding.remedy === null ? [] : [command(finding.remedy)]));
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
      const number = state.findings.filter((finding) => severityOf(finding) === each).length;
      return number > 0 ? [counted(number, each)] : [];
    });
    say(byID('diagnosis'), found.length > 0 ? listed(found) : state.findingsOf === 'doctor' ? 'Nothing is wrong' : 'The servers report nothing wrong');
    say(byID('diagnosis-age'), state.findingsTime === null ? '' : `Examined ${duration(state.time - state.findingsTime)} ago`);
    if (state.findingsOf === 'doctor') note('doctor-note');
    else note('doctor-note', 'This is what the servers themselves tell. On the machine of the ensemble, the doctor also checks files, disks and settings: ', command('aviary doctor'));
    showFindings(byID('findings'), state.findings);
    const events = sortedEvents(state).slice(0, EVENTS_MAX);
    showEvents(byID('events'), events);
    byID('events-empty').hidden = events.length > 0;
  },
};
