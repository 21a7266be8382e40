/** Lists the keys that a restricted user may read. */
import { fromBase64 } from './bytes-text.js';
import { button, element } from './dom.js';
import { keyText } from './key-text.js';
import { hashOf } from './location.js';
import { readableRanges } from './user.js';
import { decode } from './visible-text.js';

/** Returns a link for each prefix, a button for each single key, and text for any other range. */
export async function drawGrants(/** @type {(key: import('./key-text.js').KeyName) => void} */ open) {
  return (await readableRanges()).map(({ key = '', range_end: end }) => {
    const name = keyText({ key_base64: key });
    if (!end) return button(name, () => open({ key_base64: key }));
    const start = fromBase64(key);
    const prefix = decode(start);
    const prefixEnd = start.map((byte, at) => (at === start.length - 1 ? byte + 1 : byte));
    if (prefix !== null && prefixEnd.join() === fromBase64(end).join())
      return element('a', { href: hashOf({ prefix }) }, name);
    return element('span', {}, `[${name}, ${keyText({ key_base64: end })})`);
  });
}
