/** Parses options that name a point in the past. */
import { InvalidArgumentError } from 'commander';
import { parseTimeMs } from '../node/text/time-of-day.ts';
import { parsePositive } from './terminal/values.ts';

/** A revision, or a time. */
export type Moment = number | Date;

/** A time without a date means today, in the local time zone. */
export function parseMoment(text: string): Moment {
  if (/^\d+$/.test(text)) return parsePositive(text);
  if (/^([01]\d|2[0-3]):[0-5]\d(:[0-5]\d)?$/.test(text)) return new Date(`${today()}T${text}`);
  const timeMs = parseTimeMs(text);
  if (timeMs !== null) return new Date(timeMs);
  throw new InvalidArgumentError('It must be a revision, or a time such as 14:05 or 2026-12-18T14:05:00Z.');
}

/** Parses a start time. A date alone means local midnight. */
export function parseSince(text: string): Date {
  const isDay = /^\d{4}-\d\d-\d\d$/.test(text) && parseTimeMs(`${text}T00:00:00Z`) !== null;
  if (isDay) return new Date(`${text}T00:00:00`);
  if (/^\d+$/.test(text)) throw new InvalidArgumentError('It must be a date or a time, such as 2026-12-01 or 14:05.');
  return parseMoment(text) as Date;
}

function today(): string {
  const now = new Date();
  const [month, day] = [now.getMonth() + 1, now.getDate()].map((part) => String(part).padStart(2, '0'));
  return `${now.getFullYear()}-${month}-${day}`;
}
