/** Parses timestamps from users and clients. */

/**
 * Parses an RFC 3339 timestamp into milliseconds since the Unix epoch; null for anything else. `Date.parse` alone
 * accepts far more, and turns February 30 into March 2.
 */
export function parseTimeMs(text: string): number | null {
  const match = /^(\d{4}-\d\d-\d\d)T\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/i.exec(text);
  if (match === null) return null;
  const timeMs = Date.parse(text);
  const isDay = new Date(`${match[1]}T00:00:00Z`).toJSON()?.startsWith(match[1]!) === true;
  return isDay && timeMs >= 0 ? timeMs : null;
}
