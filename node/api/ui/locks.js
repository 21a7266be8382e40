/** Derives a lock's holder and waiters from its keys. */

/** @typedef {import('./keys-api.js').KeyValue} KeyValue */

/**
 * Returns the lock queue in a directory, holder first. Each contender creates a key in the lock's directory, named
 * after its lease ID (in hexadecimal for etcd clients).
 * @returns {KeyValue[]}
 */
export function lineOf(/** @type {string} */ folder, /** @type {KeyValue[]} */ items) {
  const places = items.filter(({ key, lease }) => {
    const name = key?.slice(folder.length);
    return folder !== '' && lease !== undefined && (name === lease || name === BigInt(lease).toString(16));
  });
  return places.sort((a, b) => a.create_revision - b.create_revision);
}
