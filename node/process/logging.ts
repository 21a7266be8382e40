/**
 * Structured logging: one JSON line per named event. Event names are stable, because users search and alert on them. A
 * line never contains a user's values. Keys appear only in the fields `key` and `range_end`, which bug reports omit.
 */
import { type DestinationStream, type Logger as PinoLogger, pino, stdTimeFunctions } from 'pino';
import type { Observer } from '../server/observer.ts';
import { logOutputs } from './log-output.ts';

export type Logger = {
  readonly log: Observer['log'];
  /** Synchronously writes buffered lines. Call it before the process exits. */
  flush(): void;
};

export type LoggerOptions = {
  readonly level: 'debug' | 'info' | 'warn' | 'error' | 'silent';
  /** The member's name, included in every line as `member`. */
  readonly member: string;
  /** Defaults to standard error. */
  readonly destination?: DestinationStream & { flushSync?(): void };
};

export function createLogger({ level, member, destination: stream }: LoggerOptions): Logger {
  const { lines, flush } = openLines(level, { member }, stream);
  return { log: (severity, event, fields) => lines[severity](fields, event), flush };
}

/**
 * Opens a log. The operator uses the same line format, so that both logs can be searched the same way.
 *
 * @param base fields included in every line
 */
export function openLines(
  level: LoggerOptions['level'],
  base: Readonly<Record<string, string>> | null,
  stream: NonNullable<LoggerOptions['destination']> = logOutputs(),
): { readonly lines: PinoLogger; readonly flush: () => void } {
  const lines = pino(
    {
      level,
      base,
      timestamp: stdTimeFunctions.isoTime,
      messageKey: 'event',
      formatters: { level: (label) => ({ level: label }) },
    },
    stream,
  );
  return { lines, flush: () => stream.flushSync?.() };
}
