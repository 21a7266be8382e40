/**
 * Makes users' text safe to display. Escapes have the forms `\xff` for a byte and `\u{200b}` for a character, so two
 * different keys never look alike because of something that does not print.
 */

/** Control and format characters, unusual spaces, and other characters without a glyph. Newlines and tabs print. */
const invisible = /(?![ \n\t])[\p{Cc}\p{Cf}\p{Cs}\p{Co}\p{Z}\p{Default_Ignorable_Code_Point}\u2800]/gu;

const joiningScripts = 'Arab Syrc Nkoo Mong Deva Beng Guru Gujr Orya Taml Telu Knda Mlym Sinh Mymr Khmr';

/** The places where an invisible character is part of ordinary spelling. */
const spellings = [
  // The lookahead spares other text the long list of emoji.
  String.raw`(?=\p{Extended_Pictographic}|.\ufe0f)\p{RGI_Emoji}`,
  // Joiners select the shape of the letters around them.
  String.raw`(?<=${letterOf(joiningScripts)})[\u200c\u200d](?:(?=${letterOf(joiningScripts)})|(?<=\p{M}.))`,
  // These scripts separate words with a space of zero width.
  String.raw`(?<=${letterOf('Thai Laoo Khmr Mymr')})\u200b(?=\p{L})`,
  String.raw`(?<=${letterOf('Hani Mong')})\p{Variation_Selector}`,
  String.raw`(?<=\S)\u3000(?=\S)`,
];
const spellingOrInvisible = new RegExp(`(${spellings.join('|')})|${invisible.source}`, 'gv');

function letterOf(/** @type {string} */ scripts) {
  return String.raw`[[[\p{L}\p{M}]&&[${scripts.replace(/(\w+) ?/g, String.raw`\p{scx=$1}`)}]]--\p{scx=Latn}]`;
}

/** Escapes invisible characters, except in ordinary spelling. `dom.js` passes all text of the page through this. */
export function visible(/** @type {string} */ text) {
  if (text.search(invisible) < 0) return text;
  return text.replace(spellingOrInvisible, (found, spelling) => spelling ?? escapeCharacter(found));
}

/** Also escapes the invisible characters of ordinary spelling. */
export function spelledOut(/** @type {string} */ text) {
  return text.replace(invisible, escapeCharacter);
}

/** Spells out the names that differ from another one only in invisible characters. @param {string[]} names */
export function disambiguate(names) {
  const lookOf = (/** @type {string} */ name) => name.replace(/\p{Z}/gu, ' ').replace(invisible, '');
  const alike = Map.groupBy(new Set(names), lookOf);
  return names.map((name) => (alike.get(lookOf(name))?.length === 1 ? name : spelledOut(name)));
}

/** A key or value as unambiguous text. If it is not UTF-8, all bytes outside ASCII are escaped. */
export function exactText(/** @type {string | Uint8Array} */ data) {
  const text = typeof data === 'string' ? data : decode(data);
  if (text !== null) return visible(text.replace(/\\(?=x|u\{)/g, escapeCharacter));
  const isPrintable = (/** @type {number} */ byte) => byte >= 0x20 && byte < 0x7f && byte !== 0x5c;
  const bytes = /** @type {Uint8Array} */ (data);
  return Array.from(bytes, (byte) => (isPrintable(byte) ? String.fromCharCode(byte) : escapeByte(byte))).join('');
}

/** Like `exactText`, on one line. Also escapes the spaces that a reader would miss. */
export function exactName(/** @type {string | Uint8Array} */ data) {
  return exactText(data).replace(/[\n\t]|^ | $|(?<= ) /g, escapeCharacter);
}

/** Escapes leading and trailing whitespace in the result of `exactText`. */
export function markOuterWhitespace(/** @type {string} */ text) {
  const { leading, trailing } = outerWhitespace(text);
  return leading.replace(/\s/g, escapeCharacter) + text.trim() + trailing.replace(/\s/g, escapeCharacter);
}

/** Text that is only whitespace counts as leading. */
export function outerWhitespace(/** @type {string} */ text) {
  const rest = text.trimStart();
  return { leading: text.slice(0, text.length - rest.length), trailing: rest.slice(rest.trimEnd().length) };
}

/** @returns {string | null} null if the bytes are not UTF-8 */
export function decode(/** @type {Uint8Array} */ bytes) {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return null;
  }
}

function escapeCharacter(/** @type {string} */ character) {
  const code = character.codePointAt(0) ?? 0;
  return code < 0x80 ? escapeByte(code) : `\\u{${code.toString(16)}}`;
}

function escapeByte(/** @type {number} */ byte) {
  return `\\x${byte.toString(16).padStart(2, '0')}`;
}
