/** The list of cluster events, newest first, including those from before the page was opened. */
import { byId, element } from '../page/dom.js';
import { changesBefore, changesBetween, describeEvent, describeLeader, describeMembership } from './members.js';

const maxEvents = 200;
/** Views arrive several times per second. After a longer gap, a view does not tell when something has changed. */
const longestGapMs = 1000;

/** @typedef {import('./members.js').ClusterView} ClusterView */
/** @typedef {import('../../../client/api/status.ts').ApiMemberEvent} MemberEvent */

export class EventList {
  #list = byId('event-list');
  /** Events held until the next view provides the member names. @type {MemberEvent[]} */
  #held = [];
  /** The latest line about the leader, which both an event and a view report. */
  #leaderText = '';
  /** Events already seen, in order. Used to deduplicate, because every new connection replays recent events. */
  #seen = /** @type {Set<string>} */ (new Set());

  addView(/** @type {ClusterView | null} */ before, /** @type {ClusterView} */ after) {
    const events = this.#held.splice(0);
    const memberships = before === null ? events.filter((event) => event.kind === 'MembershipChanged') : [];
    for (const [at, event] of memberships.entries())
      for (const text of describeMembership(memberships[at - 1], event))
        this.#add(event.time_ms, { kind: 'membership', text });
    for (const event of events) {
      const described = describeLeader(event, after) ?? describeEvent(event, selfOf(after));
      if (described !== null) this.#add(event.time_ms, described);
    }
    const isAfterGap = before === null || after.time_ms - before.time_ms > longestGapMs;
    for (const change of before === null ? changesBefore(after) : changesBetween(before, after))
      this.#add(change.time_ms ?? after.time_ms, change, isAfterGap && change.time_ms === undefined);
  }

  addEvent(/** @type {MemberEvent} */ event) {
    const text = JSON.stringify(event);
    if (this.#seen.has(text)) return;
    this.#seen.add(text);
    for (const oldest of this.#seen) if (this.#seen.size > maxEvents) this.#seen.delete(oldest);
    this.#held.push(event);
  }

  /** @param {number} timeMs @param {{ kind: string, text: string }} happening */
  #add(timeMs, { kind, text }, isUpperBound = false) {
    if (kind === 'leader' || kind === 'leaderless') {
      if (text === this.#leaderText) return;
      this.#leaderText = text;
    }
    const time = new Date(timeMs);
    const isToday = time.toDateString() === new Date().toDateString();
    const clock = `${time.toLocaleTimeString('en-GB')}.${String(time.getMilliseconds()).padStart(3, '0')}`;
    const shown = element('time', { datetime: time.toISOString() }, isToday ? clock : time.toLocaleString('en-GB'));
    if (isUpperBound) shown.prepend('before ');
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
