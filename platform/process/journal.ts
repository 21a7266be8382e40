/**
 * Priorities for systemd's journal, which reads them from a prefix of each line (sd-daemon(3)). Without a prefix, a line
 * has the unit's default priority, `info`, and `journalctl --priority err` does not show it.
 */
import { fstatSync } from 'node:fs';
import type { LogLevel } from '../runtime/log.ts';

const PREFIXES: Readonly<Record<LogLevel, string>> = { error: '<3>', warn: '<4>', info: '', debug: '<7>' };

/** JOURNAL_STREAM alone does not decide, because a process inherits it even if its output is redirected. */
export function isJournal(descriptor: number): boolean {
  const stream = process.env['JOURNAL_STREAM'];
  if (!stream) return false;
  const { dev, ino } = fstatSync(descriptor, { bigint: true });
  return stream === `${dev}:${ino}`;
}

export function withPriority(level: LogLevel, lines: string): string {
  return lines.replace(/[^\n]+/g, (line) => PREFIXES[level] + line);
}

/** Writes complete lines, with their priority if the stream is the journal. */
export function writeLines(
  stream: typeof process.stdout | typeof process.stderr,
  level: LogLevel,
  lines: string,
): void {
  stream.write(isJournal(stream.fd) ? withPriority(level, lines) : lines);
}

export function writeStandardError(level: LogLevel, lines: string): void {
  writeLines(process.stderr, level, lines);
}
