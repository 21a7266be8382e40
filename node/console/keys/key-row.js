/** Renders a row of the key list: a key with its value, or a directory with a summary. */
import { element } from '../page/dom.js';
import { hashOf } from '../page/location.js';
import { preview } from '../text/bytes-text.js';
import { keyText } from '../text/key-text.js';
import { clockOf, count, keysText } from '../text/numbers.js';
import { isRegistration } from './locks.js';

/** @typedef {import('../api/keys-api.js').KeyValue} KeyValue */
/** @typedef {import('./lock-states.js').LockState} LockState */

const longestName = 1000;
const lockHint = 'A key that is named after its lease is shown as a lock.';

/** @param {import('./listing.js').Folder} row @param {string} name @param {LockState | null} lock */
export function drawFolder({ folder, keyCount, items }, name, lock) {
  const link = element('a', { class: 'name', href: hashOf({ prefix: folder }) }, name.slice(0, longestName));
  const keys = keyCount === null ? `at least ${keysText(items.length)}` : keysText(keyCount);
  const content = lock === null ? element('div', {}, element('span', { class: 'note' }, keys)) : drawLock(lock);
  return element(
    'tr',
    { 'data-key': `folder ${keyText({ key: folder })}` },
    element('td', { class: 'key' }, link),
    element('td', { class: 'value', colspan: '2' }, content),
  );
}

/** @param {KeyValue} item @param {string} name @param {LockState | null} lock @param {() => void} open */
export function drawKey(item, name, lock, open) {
  const opener = element('button', { class: 'name', type: 'button' }, name.slice(0, longestName));
  const hasValue = item.value !== undefined || item.value_base64 !== undefined;
  const value = hasValue ? preview(item.value, item.value_base64) : 'open the key to see its value';
  const state = [];
  if (isRegistration(item)) state.push(element('span', { class: 'tag' }, 'registration'));
  if (lock !== null) state.push(drawEntry(lock));
  else if (item.lease !== undefined)
    state.push(element('span', { class: 'tag', title: `Deleted when lease ${item.lease} ends` }, 'expires'));
  const row = element(
    'tr',
    { 'data-key': `key ${keyText(item)}` },
    element('td', { class: 'key' }, opener),
    element('td', { class: 'value' }, element('div', hasValue ? {} : { class: 'note' }, value), ...state),
    element('td', { class: 'number revision' }, count(item.mod_revision)),
  );
  row.addEventListener('click', ({ target }) => {
    const selection = getSelection();
    const isSelecting = selection?.isCollapsed === false && row.contains(selection.anchorNode);
    if (!isSelecting || target instanceof HTMLButtonElement) open();
  });
  return row;
}

/** @param {LockState} lock */
function drawLock({ entry, entryCount, isHolder, blocker, queued }) {
  const owner = preview(entry.value, entry.value_base64) || keyText(entry);
  const others = entryCount === 1 ? '' : `, ${count(entryCount - 1)} waiting`;
  const state = isHolder
    ? [element('span', { class: 'holds' }, 'locked'), ` by ${owner}`, drawQueued(queued), others]
    : [element('span', { class: 'waits' }, `${count(entryCount)} waiting`)];
  return element('div', { title: lockHint }, ...state, describeBlocker(blocker));
}

/** @param {LockState} lock */
function drawEntry({ position, isHolder, blocker, queued }) {
  const waiting = position === 0 ? 'first in the queue' : `waiting, position ${position} in the queue`;
  const label = element('span', { class: isHolder ? 'holds' : 'waits' }, isHolder ? 'holds the lock' : waiting);
  const blocked = position === 0 ? describeBlocker(blocker) : '';
  return element('div', { class: 'lock', title: lockHint }, label, drawQueued(queued), blocked);
}

/** @param {LockState['queued']} queued */
function drawQueued(queued) {
  if (queued === null) return '';
  const { time, isExact } = queued;
  const shown = new Date(isExact ? time : Math.ceil(Date.parse(time) / 1000) * 1000);
  return element('time', { class: 'note', datetime: time }, `, queued ${isExact ? 'at' : 'before'} ${clockOf(shown)}`);
}

/** @param {KeyValue | null} blocker */
function describeBlocker(blocker) {
  return blocker === null ? '' : `; etcd's clients wait for the older key ${keyText(blocker).slice(0, longestName)}`;
}
