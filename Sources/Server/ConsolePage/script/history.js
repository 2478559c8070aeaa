// The last changes of a znode. The server reads its logs for them, so the page asks only when the user opens the list.

/** @typedef {{ time: number, zxid: string, text: string, data: string | null, dataLength: number | null, session: string | null, client: string | null }} PastChange */

/** @param {PastChange} change */
function changeEntry(change) {
  const who = change.session === null ? ['by the server'] : ['by session ', make('a', { href: address('sessions', [change.session]) }, named(change.session))];
  const data = fromBase64(change.data ?? ''), isCut = data.length < (change.dataLength ?? 0), text = textOf(data, isCut);
  return make('li', {}, make('p', {}, make('b', {}, moment(change.time)), ' ', named(change.text)),
    make('small', {}, make('code', {}, plain(change.zxid)), ' ', ...who, ...(change.client === null ? [] : [' from ', named(change.client)])),
    ...(text ? [make('pre', {}, plainLines(text), isCut ? ' …' : '')] : []));
}

/** @param {string} path */
function historyPart(path) {
  const list = make('ol'), state = make('p', { class: 'state' });
  const part = make('details', { class: 'changes' }, make('summary', {}, 'History'), list, state);
  // Shells disagree about quotes and backslashes between quotes.
  const more = command(`aviary history ${/^[\w/.-]+$/.test(path) ? path : /['\\]/.test(path) ? 'PATH' : `'${path}'`}`);
  part.addEventListener('toggle', async () => {
    if (!part.open) return;
    list.replaceChildren();
    say(state, 'Loading …');
    try {
      const { changes, hasGaps } = /** @type {{ changes: PastChange[], hasGaps: boolean }} */ (await ask('history', { path }));
      list.replaceChildren(...changes.map(changeEntry));
      const found = changes.length === 0 ? 'The newest logs of this server have no change that you may see.' : 'These are the last changes that you may see in the newest logs of this server.';
      state.replaceChildren(`${found}${hasGaps ? ' The logs have a gap.' : ''} For all: `, more);
    } catch (error) {
      const isGone = error instanceof Refusal && error.status === 404;
      state.replaceChildren(`${isGone ? 'Only the operator sees the history of a deleted znode.' : reason(error)} On the command line: `, more);
    }
  });
  return part;
}
