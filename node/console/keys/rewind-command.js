/** Builds the shell command that restores a deleted folder. */
import { exactName } from '../text/visible-text.js';

/** @param {{ prefix: string, revision: number, endpoint: string, user: string | null }} options `revision`: the last one with the keys */
export function rewindCommand({ prefix, revision, endpoint, user }) {
  const flags = ['--prefix', '--to', String(revision), '--only-deleted', '--endpoints', endpoint];
  if (user !== null) flags.push('--user', user);
  const words = prefix.startsWith('-') ? [...flags, '--', prefix] : [prefix, ...flags];
  return `quorate rewind ${words.map(quote).join(' ')}`;
}

function quote(/** @type {string} */ word) {
  if (/^[\w./:@-]+$/.test(word)) return word;
  if (exactName(word) === word) return `'${word.replaceAll("'", "'\\''")}'`;
  // The page cannot show these characters literally.
  const escapeBytes = (/** @type {string} */ text) =>
    Array.from(new TextEncoder().encode(text), (byte) => `\\x${byte.toString(16).padStart(2, '0')}`).join('');
  return `$'${word.replace(/[^\w./-]+/g, escapeBytes)}'`;
}
