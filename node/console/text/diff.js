/** Compares two texts line by line. */

const contextLines = 2;
/** Above this many pairs of lines, the changed region is shown as replaced whole. */
const mostComparisons = 4_000_000;

/** Returns the changed lines and their context, each marked with `-`, `+` or a space. `…` stands for other lines. */
export function diffLines(/** @type {string} */ before, /** @type {string} */ after) {
  const [old, now] = [before.split('\n'), after.split('\n')];
  const shorter = Math.min(old.length, now.length);
  let [head, tail] = [0, 0];
  while (head < shorter && old[head] === now[head]) head++;
  while (head + tail < shorter && old.at(-1 - tail) === now.at(-1 - tail)) tail++;
  const changed = align(old.slice(head, old.length - tail), now.slice(head, now.length - tail));
  const lines = [...mark(' ', old.slice(0, head)), ...changed, ...mark(' ', old.slice(old.length - tail))];
  const isShown = (/** @type {number} */ at) =>
    lines.slice(Math.max(0, at - contextLines), at + contextLines + 1).some((line) => line[0] !== ' ');
  return lines.flatMap((line, at) => (isShown(at) ? line : at === 0 || isShown(at - 1) ? '…' : []));
}

/** Keeps a longest common subsequence, and marks the other lines as removed or added. */
function align(/** @type {string[]} */ old, /** @type {string[]} */ now) {
  if (old.length * now.length > mostComparisons) return [...mark('-', old), ...mark('+', now)];
  const width = now.length + 1;
  const lengths = new Uint16Array((old.length + 1) * width);
  const common = (/** @type {number} */ i, /** @type {number} */ j) => lengths[i * width + j] ?? 0;
  for (let i = old.length - 1; i >= 0; i--) {
    for (let j = now.length - 1; j >= 0; j--) {
      lengths[i * width + j] =
        old[i] === now[j] ? common(i + 1, j + 1) + 1 : Math.max(common(i + 1, j), common(i, j + 1));
    }
  }
  const lines = [];
  for (let [i, j] = [0, 0]; i < old.length || j < now.length;) {
    if (old[i] === now[j]) {
      lines.push(`  ${old[i++]}`);
      j++;
    } else if (i < old.length && common(i + 1, j) === common(i, j)) lines.push(`- ${old[i++]}`);
    else lines.push(`+ ${now[j++]}`);
  }
  return lines;
}

function mark(/** @type {string} */ sign, /** @type {string[]} */ lines) {
  return lines.map((line) => `${sign} ${line}`);
}
