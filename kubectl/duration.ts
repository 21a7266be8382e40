/** Prints and reads lengths of time as kubectl does. */
import { InvalidArgumentError } from 'commander';
import { parseDuration } from '../node/config/duration.ts';

const SECONDS = { s: 1, m: 60, h: 3600, d: 86_400 } as const;

/**
 * A length of time such as `45s`, `12m`, `5h` or `3d`: in the largest unit of which there are two, so that a glance is
 * enough.
 */
export function formatAge(ms: number): string {
  const seconds = Math.max(0, Math.floor(ms / 1000));
  for (const unit of ['d', 'h', 'm'] as const) {
    if (seconds >= 2 * SECONDS[unit]) return `${Math.floor(seconds / SECONDS[unit])}${unit}`;
  }
  return `${seconds}s`;
}

/** The milliseconds in `500ms`, `90s`, `10m` or `1h30m`. */
export function parseDurationMs(text: string): number {
  const ms = parseDuration(text);
  // For kubectl a bare 0 means no limit, so it must not turn into the shortest one.
  if (ms === null || /^\+?0$/.test(text))
    throw new InvalidArgumentError('It must be a duration such as 90s, 10m or 1h30m.');
  return Math.max(1, Math.ceil(ms));
}

/** The same in whole seconds. */
export function parseSeconds(text: string): number {
  return Math.ceil(parseDurationMs(text) / 1000);
}
