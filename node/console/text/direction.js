/**
 * Keeps the parts of a key or value in their stored order. A browser reorders everything between right-to-left letters,
 * and the numbers after them, so a path or a JSON property would read as a different one.
 */

/** The Unicode blocks of right-to-left scripts. */
const rightToLeft = String.raw`[\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufefc\u{10800}-\u{10fff}\u{1e800}-\u{1efff}]`;
const run = new RegExp(String.raw`(${rightToLeft}(?: *[${rightToLeft}\p{M}\p{Join_Control}])*)`, 'gv');
const reordered = new RegExp(
  String.raw`[${rightToLeft}&&\p{L}][^\p{L}\d\n"\/:=]*["\/:=][^\p{L}\d\n]*[${rightToLeft}\d]`,
  'v',
);

/** Splits text so that the parts with an odd index are runs of right-to-left words. */
export function splitAtRuns(/** @type {string} */ text) {
  return text.split(run);
}

/** Isolates each run with control characters, for a place that has no elements. */
export function isolateRuns(/** @type {string} */ text) {
  return text.replace(run, '\u2068$1\u2069');
}

/** Whether a browser would move text across a slash, a quote, a colon or an equals sign. */
export function isReordered(/** @type {string} */ text) {
  return reordered.test(text);
}
