/** Renders a row of the key list: a key with its value, or a directory with a summary. */

import { element } from '../page/dom.js';
import { hashOf } from '../page/location.js';
import { preview } from '../text/bytes-text.js';
import { keyText } from '../text/key-text.js';
import { count, keysText } from '../text/numbers.js';
import { lineOf } from './locks.js';
import { sinceCreation } from './revision-times.js';

/** @typedef {import('../api/keys-api.js').KeyValue} KeyValue */

const longestName = 1000;

/** @param {import('./listing.js').Folder} row @param {string} parent the current directory, which the name omits */
export function drawFolder({ folder, keyCount, items }, parent) {
  const attributes = { class: 'name', href: hashOf({ prefix: folder }), 'data-focus': folder };
  const link = element('a', attributes, keyText({ key: folder }, parent).slice(0, longestName));
  const isWhole = items.length === keyCount;
  const [holder, ...waiting] = isWhole ? lineOf(folder, items) : [];
  const keys = keyCount === null ? 'many keys' : keysText(keyCount);
  const content =
    holder === undefined
      ? [element('span', { class: 'note' }, keys)]
      : [
          element('span', { class: 'holds' }, 'locked'),
          ` by ${preview(holder.value, holder.value_base64) || keyText(holder)}`,
          sinceCreation(holder),
          waiting.length === 0 ? '' : `, ${count(waiting.length)} waiting`,
        ];
  return element(
    'tr',
    {},
    element('td', { class: 'key' }, link),
    element('td', { class: 'value', colspan: '2' }, element('div', {}, ...content)),
  );
}

/** @param {KeyValue[]} line the holder and waiters, if the current directory is a lock */
export function drawKey(
  /** @type {KeyValue} */ item,
  /** @type {string} */ parent,
  line,
  /** @type {() => void} */ open,
) {
  const attributes = { class: 'name', type: 'button', 'data-focus': keyText(item) };
  const name = element('button', attributes, keyText(item, parent).slice(0, longestName));
  const hasValue = item.value !== undefined || item.value_base64 !== undefined;
  const value = hasValue ? preview(item.value, item.value_base64) : 'too large to display';
  const position = line.indexOf(item);
  const state = [];
  if (position >= 0) {
    const lockLabel = position === 0 ? 'holds the lock' : `waiting, position ${position} in the queue`;
    const since = sinceCreation(item);
    state.push(
      element(
        'div',
        { class: 'lock' },
        element('span', { class: position === 0 ? 'holds' : 'waits' }, lockLabel),
        since,
      ),
    );
  } else if (item.lease !== undefined) {
    state.push(element('span', { class: 'expires', title: `Deleted when lease ${item.lease} ends` }, 'expires'));
  }
  const row = element(
    'tr',
    {},
    element('td', { class: 'key' }, name),
    element('td', { class: 'value' }, element('div', hasValue ? {} : { class: 'note' }, value), ...state),
    element('td', { class: 'number revision' }, count(item.mod_revision)),
  );
  row.addEventListener('click', () => {
    // Do not open the key if the user is selecting text.
    if (getSelection()?.isCollapsed !== false) open();
  });
  return row;
}
