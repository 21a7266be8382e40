/** Derives a lock's holder and waiters from its keys. */
import { keyText } from '../text/key-text.js';

/** @typedef {import('../api/keys-api.js').KeyValue} KeyValue */

/**
 * Returns the lock queue in a directory, holder first. Each contender creates a key in the lock's directory, named
 * after its lease ID (in hexadecimal for etcd clients).
 * @returns {KeyValue[]}
 */
export function lineOf(/** @type {string} */ folder, /** @type {KeyValue[]} */ items) {
  const places = items.filter(
    (item) => isLockKey(item, item.lease) && item.key?.lastIndexOf('/') === folder.length - 1,
  );
  return places.sort((a, b) => a.create_revision - b.create_revision);
}

export function isLockKey(
  /** @type {import('../text/key-text.js').KeyName} */ key,
  /** @type {string | null | undefined} */ lease,
) {
  return !!lease && [lease, BigInt(lease).toString(16)].some((name) => keyText(key).endsWith(`/${name}`));
}
