/** Navigation state, kept in the URL so that the back button works across directories and pages. */

/**
 * @typedef {object} KeysPlace
 * @property {string} prefix the key prefix
 * @property {string} contains a search string; if set, subdirectories are searched too
 * @property {string} from the first key of the page as base64, or empty on the first page
 */

/** The URL hashes of the cluster and load tabs. All other hashes select the keys tab. */
export const clusterHash = '#cluster';
export const loadHash = '#load';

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

/** The parent directory of a prefix: `a/` for both `a/b/` and `a/b`. */
export function folderAbove(/** @type {string} */ prefix) {
  return prefix.slice(0, prefix.lastIndexOf('/', prefix.length - 2) + 1);
}
