// Locks, elections and other queues: who holds each of them, and who waits.

/** The members of a queue that stand beside it until it is opened. */
const MEMBERS_SHOWN = 4;

const queueKinds = {
  lock: { label: 'Lock', first: 'held', rest: 'waiting' },
  'shared lock': { label: 'Shared lock', first: 'held', rest: 'waiting, or reading too,' },
  election: { label: 'Election', first: 'leading', rest: 'standing by' },
  group: { label: 'Group', first: 'member', rest: 'member' },
  queue: { label: 'Queue', first: 'next, waiting', rest: 'waiting' },
  single: { label: 'Held by one client', first: 'held', rest: 'held' },
};

/** @param {Queue} queue */
function kindOf(queue) {
  return queueKinds[/** @type {keyof typeof queueKinds} */ (queue.kind)] ?? { label: plain(queue.kind), first: 'first', rest: 'waiting' };
}

/** @type {string | null} */
let openQueue = null;

/**
 * @param {Queue} queue
 * @param {Member} member
 * @param {number} index
 */
function memberItem(queue, member, index) {
  const kind = kindOf(queue), time = latest?.time ?? Date.now();
  // The members of a group are known by their names, unless these only have a number.
  const text = queue.kind === 'group' && !/\d{10}$/.test(member.name) ? member.name : member.label ?? member.address ?? member.session;
  const who = text === null ? make('i', {}, 'hidden') : named(text);
  const isFirst = index === 0 || queue.kind === 'group';
  const link = member.session === null ? who : make('a', { href: address('sessions', [member.session]) }, who);
  const since = member.since === null ? '' : ` for ${duration(time - member.since)}`;
  return make('li', { class: isFirst ? 'first' : null, title: plain(member.name) }, link, make('small', {}, `${index === 0 ? kind.first : kind.rest}${since}`));
}

/**
 * @param {HTMLElement} item
 * @param {Queue} queue
 */
function fillQueue(item, queue) {
  const isOpen = openQueue === queue.path;
  const shown = isOpen ? queue.members : queue.members.slice(0, MEMBERS_SHOWN);
  const [head, list, more] = Array.from(item.children);
  if (!head || !list || !more) return;
  const label = head.querySelector('small');
  const others = queue.kind === 'single' ? '' : queue.kind === 'group' ? `, ${counted(queue.count, 'member')}` : `, ${count(Math.max(0, queue.count - 1))} waiting`;
  if (label) say(label, kindOf(queue).label + others);
  match(list, shown.map((member, index) => ({ member, index })), ({ member }) => JSON.stringify([member.name, member.session, member.label, member.address]), ({ member, index }) => memberItem(queue, member, index),
    (child, { member, index }) => {
      const fresh = memberItem(queue, member, index), words = child.querySelector('small');
      child.className = fresh.className;
      if (words) say(words, fresh.querySelector('small')?.textContent ?? '');
    });
  const rest = queue.count - shown.length;
  const parts = rest <= 0 && !isOpen ? [] : isOpen
    ? [...(rest > 0 ? [`and ${count(rest)} more. `] : []), make('a', { href: '#/locks' }, 'Show fewer')]
    : [make('a', { href: address('locks', [queue.path]) }, `and ${count(rest)} more`)];
  const wanted = parts.map((part) => (typeof part === 'string' ? part : part.textContent)).join('');
  if (more.textContent !== wanted) more.replaceChildren(...parts);
}

const locksRepeater = new Repeater(2000, async () => {
  try {
    const { queues } = /** @type {{ queues: Queue[] }} */ (await ask('queues'));
    match(byID('queues'), queues, ({ kind, path }) => `${kind === 'group'} ${path}`,
      (queue) => make('li', {}, make('h2', {}, znodeLink(queue.path), make('small')), make('ol'), make('p', { class: 'state' })), fillQueue);
    if (queues.length > 0) note('locks-empty');
    else note('locks-empty', 'No client holds a lock or stands for an election, as far as you may see. The page finds them by their ephemeral znodes.');
    const isHidden = queues.some(({ members }) => members.some((member) => isHiddenID(member.session)));
    note('locks-note', ...(isHidden ? hiddenNote('The ids and addresses of clients are hidden.') : []));
  } catch (error) {
    byID('queues').replaceChildren();
    note('locks-note', reason(error));
  }
});

/** @type {View} */
views.locks = {
  title: 'Locks and elections',
  show(target) {
    openQueue = target.rest.length === 0 ? null : target.rest.join('/');
    void locksRepeater.start();
  },
  hide() {
    locksRepeater.stop();
  },
};
