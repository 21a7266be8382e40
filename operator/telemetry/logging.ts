/**
 * The operator's log: one JSON event per line, with stable event names. The lines of one reconciliation share an ID.
 * Secret data is never logged.
 */
import type { Logger as PinoLogger } from 'pino';
import { type LoggerOptions, openLines } from '../../platform/process/logging.ts';

export type Level = 'debug' | 'info' | 'warn' | 'error';

export type Log = {
  readonly write: (level: Level, event: string, fields?: Readonly<Record<string, unknown>>) => void;
  /** Creates a log that adds these fields to every line. */
  readonly child: (fields: Readonly<Record<string, unknown>>) => Log;
  /** Synchronously flushes buffered lines. Call it before the process exits. */
  readonly flush: () => void;
};

/** @param stream the destination of the log; defaults to standard error */
export function createLog(level: Level | 'silent', stream?: LoggerOptions['destination']): Log {
  const { lines, flush } = openLines(level, null, stream);
  return over(lines, flush);
}

function over(logger: PinoLogger, flush: () => void): Log {
  return {
    write: (level, event, fields = {}) => logger[level](fields, event),
    child: (fields) => over(logger.child(fields), flush),
    flush,
  };
}
