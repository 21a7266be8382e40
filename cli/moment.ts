/** Parses options that name a point in the past. */
import { InvalidArgumentError } from 'commander';
import { parseDuration } from '../platform/text/duration.ts';
import { parseTimeMs } from '../platform/text/timestamp.ts';
import { parsePositive } from './terminal/values.ts';

/** A revision, or a time. */
export type Moment = number | Date;

const TIME_OF_DAY = /^([01]\d|2[0-3]):[0-5]\d(:[0-5]\d)?$/;
const DAY_MS = 86_400_000;

/** A time without a date means today, in the local time zone. A duration means that long ago. */
export function parseMoment(text: string): Moment {
  if (/^\d+$/.test(text)) return parsePositive(text);
  if (TIME_OF_DAY.test(text)) return onlyOccurrenceToday(text);
  const timeMs = parseTimeMs(text);
  if (timeMs !== null) return new Date(timeMs);
  const ago = new Date(Date.now() - (parseDuration(text) ?? Number.NaN));
  if (ago.getTime() >= 0) return ago;
  throw new InvalidArgumentError('It must be a revision, or a time such as 14:05, 2026-12-18T14:05:00Z or 10m (ago).');
}

/** Also accepts the latest state of the backups. */
export function parseTarget(text: string): Moment | 'latest' {
  return text === 'latest' ? text : parseMoment(text);
}

/** Parses a start time. A date alone means local midnight, and a repeated time of day its first occurrence. */
export function parseSince(text: string): Date {
  const isDay = /^\d{4}-\d\d-\d\d$/.test(text) && parseTimeMs(`${text}T00:00:00Z`) !== null;
  if (isDay) return new Date(`${text}T00:00:00`);
  if (TIME_OF_DAY.test(text)) return new Date(`${today()}T${text}`);
  if (/^\d+$/.test(text)) throw new InvalidArgumentError('It must be a date or a time, such as 2026-12-01 or 14:05.');
  return parseMoment(text) as Date;
}

/**
 * Daylight saving time repeats or skips some times of day, and `Date` would silently choose one. `Temporal` is no
 * alternative: it takes a POSIX zone such as `TZ=JST-9` for UTC.
 */
function onlyOccurrenceToday(text: string): Date {
  const first = new Date(`${today()}T${text}`);
  const showsText = (time: Date): boolean => time.toTimeString().startsWith(text);
  if (!showsText(first))
    throw new InvalidArgumentError('It does not occur today, because the clocks change. Use a time with a UTC offset.');
  const setBackMinutes = new Date(first.getTime() + DAY_MS).getTimezoneOffset() - first.getTimezoneOffset();
  const second = new Date(first.getTime() + setBackMinutes * 60_000);
  if (setBackMinutes === 0 || !showsText(second)) return first;
  throw new InvalidArgumentError(
    `It occurs twice today, because the clocks change. Use ${first.toISOString()} or ${second.toISOString()}.`,
  );
}

function today(): string {
  const now = new Date();
  const [month, day] = [now.getMonth() + 1, now.getDate()].map((part) => String(part).padStart(2, '0'));
  return `${now.getFullYear()}-${month}-${day}`;
}
