/** Shows when a key was created, according to the members' clock. */

import { readHistory } from '../api/keys-api.js';
import { element, setText } from '../page/dom.js';

const mostChanges = 100;

/** Returns an element that is filled in asynchronously, with text such as " since 14:05:20". */
export function sinceCreation(/** @type {import('../api/keys-api.js').KeyValue} */ item) {
  const shown = element('time', { class: 'note' });
  const show = (/** @type {import('../../../client/api/keys.ts').ApiHistory} */ { changes }) => {
    const oldest = changes.findLast((change) => change.item.create_revision === item.create_revision);
    const time = oldest?.time ?? oldest?.before;
    if (time === undefined) return;
    const isExact = oldest?.item.version === 1 && oldest.time !== undefined;
    setText(shown, ` since ${isExact ? '' : 'before '}${clockOf(new Date(time))}`);
    shown.setAttribute('datetime', time);
  };
  readHistory(item, Math.min(item.version, mostChanges), undefined).then(show, () => undefined);
  return shown;
}

/** Formats a time, omitting the date if it is today. */
export function clockOf(/** @type {Date} */ time) {
  const isToday = time.toDateString() === new Date().toDateString();
  return isToday ? time.toLocaleTimeString('en-GB') : time.toLocaleString('en-GB');
}
