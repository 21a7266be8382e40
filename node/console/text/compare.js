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
const theirHeading = 'Changed by another client, and lost if you overwrite:';
const ownHeading = 'Changed by you:';

/** @typedef {{ start: number, end: number, added: string[] }} Change replaces a half-open range of lines */
/**
 * @typedef {object} Changes
 * @property {number} count the number of places that differ
 * @property {number} theirCount how many of them another client has changed
 * @property {string[]} lines the changed lines and their context, each marked with `-`, `+` or a space. `…` stands for
 *   unchanged text, and any other line is a heading.
 */

/**
 * @param {Uint8Array} older @param {Uint8Array} newer
 * @param {Uint8Array | null} origin the value that another client has turned into `older`. Its changes come first.
 * @returns {Changes | null} null if the values differ too much to compare
 */
export function compareValues(older, newer, origin = null) {
  const deadlineMs = Date.now() + limits.timeout;
  // Single-line JSON is compared property by property, unless that would hide a difference in layout.
  const textOf = laidOut(older) === laidOut(newer) ? exactText : laidOut;
  const [olderText, newerText] = [textOf(older), textOf(newer)];
  const [old, now] = [outerWhitespace(olderText), outerWhitespace(newerText)];
  // If equal outer whitespace were marked, appending a line would also change the previous one.
  const isMarked = old.leading !== now.leading || old.trailing !== now.trailing;
  const linesOf = (/** @type {string} */ text) => (isMarked ? markOuterWhitespace(text) : text).split('\n');
  const before = linesOf(olderText);
  const changes = changesBetween(before, linesOf(newerText));
  if (changes === null) return null;
  const foreign = (origin && changesBetween(before, linesOf(textOf(origin)))) ?? [];
  const { theirs = [], own = [] } = Object.groupBy(changes, (change) =>
    foreign.some((other) => overlap(change, other)) ? 'theirs' : 'own',
  );
  const section = (/** @type {string} */ heading, /** @type {Change[]} */ part) =>
    part.length === 0 ? [] : [...(theirs.length > 0 ? [heading] : []), ...markChanges(before, part, deadlineMs)];
  const lines = [...section(theirHeading, theirs), ...section(ownHeading, own)];
  return { count: changes.length, theirCount: theirs.length, lines };
}

/** @param {Uint8Array} bytes */
function laidOut(bytes) {
  return exactText(layOut(decode(bytes) ?? '')?.text ?? bytes);
}

/** @param {string[]} before @param {string[]} after */
function changesBetween(before, after) {
  const parts = diff.diffArrays(before, after, limits);
  if (parts === undefined) return null;
  /** @type {Change[]} */
  const changes = [];
  let start = 0;
  for (const [at, { value, added, removed }] of parts.entries()) {
    const next = parts[at + 1];
    if (removed) changes.push({ start, end: start + value.length, added: next?.added ? next.value : [] });
    if (!added) start += value.length;
    else if (!parts[at - 1]?.removed) changes.push({ start, end: start, added: value });
  }
  return changes;
}

/** An insertion also overlaps the lines next to it. @param {Change} a @param {Change} b */
function overlap(a, b) {
  const sharedLines = Math.min(a.end, b.end) - Math.max(a.start, b.start);
  return sharedLines > 0 || (sharedLines === 0 && (a.start === a.end || b.start === b.end));
}

/** @param {string[]} before @param {Change[]} changes @param {number} deadlineMs */
function markChanges(before, changes, deadlineMs) {
  const marked = changes.flatMap(({ start, end, added }, at) => [
    ...markContext(before.slice(changes[at - 1]?.end ?? 0, start), at === 0 ? 0 : contextLines, contextLines),
    ...markReplacement(before.slice(start, end), added, deadlineMs),
  ]);
  return [...marked, ...markContext(before.slice(changes.at(-1)?.end), contextLines, 0)];
}

/** Keeps the first and last of the unchanged lines. @param {string[]} lines @param {number} head @param {number} tail */
function markContext(lines, head, tail) {
  if (lines.length <= head + tail) return mark(' ', lines);
  return [...mark(' ', lines.slice(0, head)), '…', ...mark(' ', lines.slice(lines.length - tail))];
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
