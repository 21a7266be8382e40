/**
 * Durations in all settings and flags use Go's `time.ParseDuration` syntax, except that negative values are invalid and
 * `d` means days.
 */

const UNIT_MS: Readonly<Record<string, number>> = {
  ns: 1e-6,
  us: 1e-3,
  // Go accepts both the micro sign and the Greek letter mu.
  '\u00b5s': 1e-3,
  '\u03bcs': 1e-3,
  ms: 1,
  s: 1000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
};

const TERM = new RegExp(String.raw`(\d+(?:\.\d*)?|\.\d+)(${Object.keys(UNIT_MS).join('|')})`, 'g');
const DURATION = new RegExp(String.raw`^\+?(?:0|(?:${TERM.source})+)$`);

/** Parses a duration such as `500ms`, `1.5s` or `1h30m` into possibly fractional milliseconds; null if invalid. */
export function parseDuration(text: string): number | null {
  if (!DURATION.test(text)) return null;
  let totalMs = 0;
  for (const [, count, unit] of text.matchAll(TERM)) totalMs += Number(count) * UNIT_MS[unit!]!;
  return totalMs;
}
