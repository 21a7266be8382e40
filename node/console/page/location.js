/** Navigation state, kept in the URL so that the back button works across directories, pages and keys. */

/**
 * @typedef {object} KeysPlace
 * @property {string} prefix the key prefix
 * @property {string} contains a search string; if set, subdirectories are searched too
 * @property {string} from the first key of the page as base64, or empty on the first page
 */

/** @typedef {import('../text/key-text.js').KeyName} KeyName */

const base64 = /^(?:[a-z\d+/]{4})*(?:[a-z\d+/]{2}==|[a-z\d+/]{3}=)?$/i;

/** The URL hashes of the cluster and load tabs. All other hashes select the keys tab. */
export const clusterHash = '#cluster';
export const loadHash = '#load';

/** @returns {KeysPlace} */
export function placeOf(/** @type {string} */ hash) {
  const fields = new URLSearchParams(hash.slice(1));
  const field = (/** @type {string} */ name) => fields.get(name) ?? '';
  return { prefix: field('prefix'), contains: field('contains'), from: field('from') };
}

/** The key that is open in the editor. @returns {KeyName | null} */
export function openKeyOf(/** @type {string} */ hash) {
  const fields = new URLSearchParams(hash.slice(1));
  const [key, key_base64] = [fields.get('key'), fields.get('key_base64')];
  if (key) return { key };
  return key_base64 && base64.test(key_base64) ? { key_base64 } : null;
}

/** @param {Partial<KeysPlace>} place @param {KeyName | null} openKey */
export function hashOf(place, openKey = null) {
  const { key = '', key_base64 = '' } = openKey ?? {};
  const given = Object.entries({ ...place, key, key_base64 }).filter(([, value]) => value !== '');
  return given.length === 0 ? '#keys' : `#${new URLSearchParams(Object.fromEntries(given))}`;
}

export function isKeysTab() {
  return location.hash !== clusterHash && location.hash !== loadHash;
}
