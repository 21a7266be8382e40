/** The list of cluster events, newest first, including those from before the page was opened. */
import { byId, element } from '../page/dom.js';
import { changesBefore, changesBetween, describeEvent, describeLeader, describeMembership } from './members.js';

const maxEvents = 200;

/** @typedef {import('./members.js').ClusterView} ClusterView */
/** @typedef {import('../../../client/api/status.ts').ApiMemberEvent} MemberEvent */

export class EventList {
  #list = byId('event-list');
  /** Events held until the first cluster status provides the member names. @type {MemberEvent[]} */
  #early = [];
  /** Events already seen, in order. Used to deduplicate, because every new connection replays recent events. */
  #seen = /** @type {Set<string>} */ (new Set());

  addView(/** @type {ClusterView | null} */ before, /** @type {ClusterView} */ after) {
    const changes = before === null ? changesBefore(after) : changesBetween(before, after);
    for (const change of changes) this.#add(change.time_ms ?? after.time_ms, change);
    const memberships = this.#early.filter((event) => event.kind === 'MembershipChanged');
    for (const [at, event] of memberships.entries())
      for (const text of describeMembership(memberships[at - 1], event))
        this.#add(event.time_ms, { kind: 'membership', text });
    for (const event of this.#early.splice(0)) {
      const described = describeLeader(event, after) ?? describeEvent(event, selfOf(after));
      if (described !== null) this.#add(event.time_ms, described);
    }
  }

  addEvent(/** @type {MemberEvent} */ event, /** @type {ClusterView | null} */ view) {
    const text = JSON.stringify(event);
    if (this.#seen.has(text)) return;
    this.#seen.add(text);
    for (const oldest of this.#seen) if (this.#seen.size > maxEvents) this.#seen.delete(oldest);
    if (view === null) this.#early.push(event);
    const described = view === null ? null : describeEvent(event, selfOf(view));
    if (described !== null) this.#add(event.time_ms, described);
  }

  #add(/** @type {number} */ timeMs, /** @type {{ kind: string, text: string }} */ { kind, text }) {
    const time = new Date(timeMs);
    const isToday = time.toDateString() === new Date().toDateString();
    const clock = `${time.toLocaleTimeString('en-GB')}.${String(time.getMilliseconds()).padStart(3, '0')}`;
    const shown = element('time', { datetime: time.toISOString() }, isToday ? clock : time.toLocaleString('en-GB'));
    const times = [...this.#list.querySelectorAll('time')];
    const later = times.findLast(({ dateTime }) => dateTime > time.toISOString());
    const item = element('li', {}, shown, element('span', { class: kind }, text));
    if (later === undefined) this.#list.prepend(item);
    else later.parentElement?.after(item);
    mergeRepeat(item);
    while (this.#list.childElementCount > maxEvents) this.#list.lastElementChild?.remove();
  }
}

/** Replaces the previous line with a count if it has the same text, so that retries do not bury their cause. */
function mergeRepeat(/** @type {Element} */ item) {
  const previous = item.nextElementSibling;
  if (previous === null || previous.querySelector('span')?.textContent !== item.querySelector('span')?.textContent)
    return;
  const count = Number(previous.querySelector('data')?.value ?? 1) + 1;
  item.append(element('data', { value: String(count) }, `${count} times`));
  previous.remove();
}

function selfOf(/** @type {ClusterView} */ { members }) {
  return members.find((member) => member.is_self)?.name ?? 'this member';
}
