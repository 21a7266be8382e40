/** Compares two values line by line. */
import diff from './diff-package.js';
import { layOut } from './json-layout.js';
import { decode, exactText, markOuterWhitespace, outerWhitespace } from './visible-text.js';

const contextLines = 2;
const longLineLength = 1000;
const contextCharacters = 40;
/** Nobody reads more changes than these, and the page would take seconds to draw them. */
const limits = { maxEditLength: 5000, timeout: 10_000 };
const unshortenedNote = '(The following long lines differ too much to compare them by character.)';

/**
 * @param {Uint8Array} older @param {Uint8Array} newer
 * @returns {string[] | null} the changed lines and their context, each marked with `-`, `+` or a space. `…` stands for
 *   unchanged text. Empty if the values are equal, and null if they differ too much to compare.
 */
export function compareValues(older, newer) {
  const [before, after] = [exactText(older), exactText(newer)];
  if (before === after) return [];
  // Single-line JSON is compared property by property, unless that would hide a difference in layout.
  const [laidOutBefore, laidOutAfter] = [laidOut(older), laidOut(newer)];
  return laidOutBefore === laidOutAfter ? compareTexts(before, after) : compareTexts(laidOutBefore, laidOutAfter);
}

/** @param {Uint8Array} bytes */
function laidOut(bytes) {
  return exactText(layOut(decode(bytes) ?? '')?.text ?? bytes);
}

/** @param {string} before @param {string} after */
function compareTexts(before, after) {
  const [old, now] = [outerWhitespace(before), outerWhitespace(after)];
  // If equal outer whitespace were marked, appending a line would also change the previous one.
  const isMarked = old.leading !== now.leading || old.trailing !== now.trailing;
  const linesOf = (/** @type {string} */ text) => (isMarked ? markOuterWhitespace(text) : text).split('\n');
  const deadlineMs = Date.now() + limits.timeout;
  const parts = diff.diffArrays(linesOf(before), linesOf(after), limits);
  if (parts === undefined) return null;
  return parts.flatMap(({ value, added, removed }, at) => {
    const [previous, next] = [parts[at - 1], parts[at + 1]];
    if (removed) return markReplacement(value, next?.added ? next.value : [], deadlineMs);
    if (added) return previous?.removed ? [] : mark('+', value);
    const [head, tail] = [previous ? contextLines : 0, next ? contextLines : 0];
    if (value.length <= head + tail) return mark(' ', value);
    return [...mark(' ', value.slice(0, head)), '…', ...mark(' ', value.slice(value.length - tail))];
  });
}

/** @param {string[]} removed @param {string[]} added @param {number} deadlineMs */
function markReplacement(removed, added, deadlineMs) {
  if (removed.length !== added.length) return [...mark('-', removed), ...mark('+', added)];
  const pairs = removed.map((line, at) => shorten(line, added[at] ?? '', deadlineMs));
  return [
    ...(pairs.includes(null) ? [unshortenedNote] : []),
    ...removed.map((line, at) => `- ${pairs[at]?.old ?? line}`),
    ...added.map((line, at) => `+ ${pairs[at]?.now ?? line}`),
  ];
}

/**
 * Reduces two versions of a long line to the surroundings of their differences. Returns null if it gives up.
 * @param {string} old @param {string} now @param {number} deadlineMs
 */
function shorten(old, now, deadlineMs) {
  if (old.length <= longLineLength) return { old, now };
  const parts = diff.diffChars(old, now, { maxEditLength: longLineLength, timeout: deadlineMs - Date.now() });
  if (parts === undefined) return null;
  const without = (/** @type {'added' | 'removed'} */ side) =>
    parts.map((part) => (part[side] ? '' : part.added || part.removed ? part.value : endsOf(part.value))).join('');
  return { old: without('added'), now: without('removed') };
}

function endsOf(/** @type {string} */ text) {
  const characters = Array.from(text);
  if (characters.length <= 2 * contextCharacters) return text;
  return [...characters.slice(0, contextCharacters), '…', ...characters.slice(-contextCharacters)].join('');
}

/** @param {string} sign @param {string[]} lines */
function mark(sign, lines) {
  return lines.map((line) => `${sign} ${line}`);
}
