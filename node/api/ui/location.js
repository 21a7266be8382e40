/** Where one is on the page. It is in the address, so that the browser goes back through folders and pages. */

/**
 * @typedef {object} KeysPlace
 * @property {string} prefix what the keys begin with
 * @property {string} contains what they contain besides; with it, keys of all folders are found
 * @property {string} from the first key of the page, as base64; empty at the beginning
 */

/** The cluster's tab has this address, and the keys all others. */
export const clusterHash = '#cluster';

/** @returns {KeysPlace} */
export function placeOf(/** @type {string} */ hash) {
  const fields = new URLSearchParams(hash.slice(1));
  const field = (/** @type {string} */ name) => fields.get(name) ?? '';
  return { prefix: field('prefix'), contains: field('contains'), from: field('from') };
}

export function hashOf(/** @type {Partial<KeysPlace>} */ place) {
  const given = Object.entries(place).filter(([, value]) => value !== '');
  return given.length === 0 ? '#keys' : `#${new URLSearchParams(Object.fromEntries(given))}`;
}

/** The folder above a prefix: of `a/b/` that is `a/`, and so it is of `a/b`. */
export function folderAbove(/** @type {string} */ prefix) {
  return prefix.slice(0, prefix.lastIndexOf('/', prefix.length - 2) + 1);
}
