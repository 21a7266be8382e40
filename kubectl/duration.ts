/** Formats and parses durations like kubectl. */
import { InvalidArgumentError } from 'commander';
import { parseDuration } from '../platform/text/duration.ts';

const SECONDS = { s: 1, m: 60, h: 3600, d: 86_400 } as const;

/** Formats a duration such as `45s`, `12m`, `5h` or `3d`, using the largest unit that gives a value of at least 2. */
export function formatAge(ms: number): string {
  const seconds = Math.max(0, Math.floor(ms / 1000));
  for (const unit of ['d', 'h', 'm'] as const) {
    if (seconds >= 2 * SECONDS[unit]) return `${Math.floor(seconds / SECONDS[unit])}${unit}`;
  }
  return `${seconds}s`;
}

/** Parses a duration such as `500ms`, `90s`, `10m` or `1h30m` into milliseconds. */
export function parseDurationMs(text: string): number {
  const ms = parseDuration(text);
  // Reject a bare 0. In kubectl it means no timeout, but here it would become the shortest possible timeout.
  if (ms === null || /^\+?0$/.test(text))
    throw new InvalidArgumentError('It must be a duration such as 90s, 10m or 1h30m.');
  return Math.max(1, Math.ceil(ms));
}

/** Parses a duration into whole seconds. */
export function parseSeconds(text: string): number {
  return Math.ceil(parseDurationMs(text) / 1000);
}
