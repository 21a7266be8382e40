/** Draws the difference between two values. */
import { element } from '../page/dom.js';
import { diffLines } from '../text/diff.js';
import { layOut } from '../text/json-layout.js';
import { decode, exactText, markOuterWhitespace, outerWhitespace } from '../text/visible-text.js';

/** @param {string} title @param {Uint8Array} older @param {Uint8Array} newer */
export function drawDifference(title, older, newer) {
  const [before, after] = [exactText(older), exactText(newer)];
  if (before === after) return [element('div', { class: 'note' }, `${title}: no difference`)];
  // Single-line JSON is compared property by property, unless that would hide a difference in layout.
  const [laidOutBefore, laidOutAfter] = [laidOut(older), laidOut(newer)];
  const lines = laidOutBefore === laidOutAfter ? diffValues(before, after) : diffValues(laidOutBefore, laidOutAfter);
  const drawn = element('pre', { class: 'difference' });
  for (const line of lines) drawn.append(element({ '-': 'del', '+': 'ins' }[line[0] ?? ''] ?? 'div', {}, line));
  return [element('div', { class: 'note' }, title), drawn];
}

/** @param {Uint8Array} bytes */
function laidOut(bytes) {
  return exactText(layOut(decode(bytes) ?? '')?.text ?? bytes);
}

/**
 * Marks the outer whitespace only if it differs. Otherwise, appending a line would also change the previous one.
 * @param {string} before @param {string} after
 */
function diffValues(before, after) {
  const [old, now] = [outerWhitespace(before), outerWhitespace(after)];
  if (old.leading === now.leading && old.trailing === now.trailing) return diffLines(before, after);
  return diffLines(markOuterWhitespace(before), markOuterWhitespace(after));
}
