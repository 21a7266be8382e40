/** Formats the time, author and value of a change for display. */
import type { Bytes } from '../../client/bytes.ts';
import type { KeyChange } from '../../client/keys/history.ts';
import { formatBytes } from '../terminal/table.ts';
import { hasExactTime } from './times.ts';

/** Longer values are shown as their size. */
const LONGEST_SHOWN = 60;

/** The time in the local time zone, such as `2026-12-24 14:05:07`. A tilde marks an estimate. */
export function timeOf(change: KeyChange): string | null {
  const { time, before } = change;
  if (time !== undefined) return `${hasExactTime(change) ? '' : '~'}${localTime(new Date(time))}`;
  return before === undefined ? null : `before ${localTime(new Date(before))}`;
}

export function authorOf({ user, lease_ended }: KeyChange): string | null {
  return lease_ended ? '(lease ended)' : (user ?? null);
}

export function shownValue({ type, item }: KeyChange): Bytes {
  if (type === 'delete') return 'deleted';
  const { valueBytes } = item;
  return valueBytes.length > LONGEST_SHOWN ? formatBytes(valueBytes.length) : valueBytes;
}

function localTime(time: Date): string {
  // The Swedish locale formats dates as ISO 8601.
  return time.toLocaleString('sv-SE');
}
