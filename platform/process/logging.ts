/**
 * Structured logging: one JSON line per named event. Event names are stable, because users search and alert on them. A
 * line never contains a user's values. Keys appear only in the fields `key` and `range_end`, which bug reports omit.
 */
import { levels, type Logger as PinoLogger, pino, stdTimeFunctions, symbols } from 'pino';
import type { Log, LogLevel } from '../runtime/log.ts';
import { type Destination, logOutputs } from './log-output.ts';

export type Logger = {
  readonly log: Log;
  /** Synchronously writes buffered lines, for an abrupt exit. In a file, they can overtake a running write. */
  flush(): void;
  /** Writes all lines in order. Call it before an orderly exit, whose last message must come last. */
  drain(): Promise<void>;
};

export type LoggerOptions = {
  readonly level: 'debug' | 'info' | 'warn' | 'error' | 'silent';
  /** The member's name, included in every line as `member`. */
  readonly member: string;
  /** Adds `ts` and `msg`, which log collectors that are configured for etcd expect. */
  readonly hasEtcdFields?: boolean;
  /** Defaults to standard error. */
  readonly destination?: Destination;
};

export function createLogger({
  level,
  member,
  hasEtcdFields,
  destination: stream = logOutputs(),
}: LoggerOptions): Logger {
  const { lines, flush } = openLines(level, { member }, stream);
  const log: Logger['log'] = (severity, event, fields) =>
    lines[severity](hasEtcdFields ? { ...etcdFields(event), ...fields } : fields, event);
  stream.onGap?.(({ count, reason }) => log('warn', 'log_lines_dropped', { count, reason }));
  const drain = async (): Promise<void> => {
    await stream.idle?.();
    flush();
  };
  return { log, flush, drain };
}

function etcdFields(event: string): { readonly ts: string; readonly msg: string } {
  // Parsers with a fixed layout need etcd's six decimal places.
  return { ts: new Date().toISOString().replace('Z', '000Z'), msg: event.replaceAll('_', ' ') };
}

/**
 * Opens a log. The operator uses the same line format, so that both logs can be searched the same way.
 *
 * @param base fields included in every line
 */
export function openLines(
  level: LoggerOptions['level'],
  base: Readonly<Record<string, string>> | null,
  stream: Destination = logOutputs(),
): { readonly lines: PinoLogger; readonly flush: () => void } {
  // Before each write, pino sets `lastLevel` on a destination that has this symbol.
  const destination = {
    [symbols.needsMetadataGsym]: true,
    lastLevel: 0,
    write: (line: string): void => stream.write(line, levels.labels[destination.lastLevel] as LogLevel),
  };
  const lines = pino(
    {
      level,
      base,
      timestamp: stdTimeFunctions.isoTime,
      messageKey: 'event',
      formatters: { level: (label) => ({ level: label }) },
    },
    destination,
  );
  return { lines, flush: () => stream.flushSync?.() };
}
