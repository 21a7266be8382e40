export type LogLevel = 'debug' | 'info' | 'warn' | 'error';

/** Logs one line with a stable event name. The fields never include values, and only the slow log has keys. */
export type Log = (level: LogLevel, event: string, fields: Readonly<Record<string, unknown>>) => void;
