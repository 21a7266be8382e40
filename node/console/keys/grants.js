/** Renders a restricted user's grants as rows of the key list, in place of a folder that the user cannot list. */

import { afterAllKeys, mayWrite, rangeOfKey, rangeOfPrefix } from '../api/permissions.js';
import { button, element } from '../page/dom.js';
import { hashOf } from '../page/location.js';
import { keyBytes, keyText } from '../text/key-text.js';
import { decode } from '../text/visible-text.js';

/** @typedef {import('../api/permissions.js').KeyRange} KeyRange */
/** @typedef {(key: import('../text/key-text.js').KeyName) => void} OpenKey */

/**
 * Draws the ranges that overlap the prefix, or all of them if none does.
 * @param {KeyRange[]} readable @param {import('../page/location.js').KeysPlace} place @param {OpenKey} open
 */
export function drawGrants(readable, { prefix, contains }, open) {
  if (readable.length === 0) return { note: 'You cannot read any keys. Ask an administrator for a role.', rows: [] };
  const listed = rangeOfPrefix(prefix);
  const inside = readable.filter(({ from, to }) => from < listed.to && to > listed.from);
  const rows = (inside.length > 0 ? inside : readable).map((range) => {
    const access = element('div', { class: 'note' }, mayWrite(range) ? '(read and write access)' : '(read access)');
    return element(
      'tr',
      { 'data-key': `grant ${keyText({ key_base64: btoa(range.from) })}` },
      element('td', { class: 'key' }, drawName(range, contains, open)),
      element('td', { class: 'value', colspan: '2' }, access),
    );
  });
  const denial = inside.length > 0 ? '' : `You cannot read ${keyText({ key: prefix })}. `;
  return { note: denial + (contains === '' ? 'You have access to:' : 'Choose a folder to search:'), rows };
}

/**
 * A link for a prefix, a button for a single key, and text for any other range.
 * @param {KeyRange} range @param {string} contains @param {OpenKey} open
 */
function drawName({ from, to }, contains, open) {
  const key = { key_base64: btoa(from) };
  const name = keyText(key);
  const attributes = { class: 'name' };
  if (to === rangeOfKey(key).to) return button(name, () => open(key), attributes);
  const prefix = decode(keyBytes(key));
  if (prefix !== null && to === rangeOfPrefix(prefix).to)
    return element('a', { ...attributes, href: hashOf({ prefix, contains }) }, name);
  const end = to === afterAllKeys ? '…' : keyText({ key_base64: btoa(to) });
  return element('span', attributes, `[${name}, ${end})`);
}
