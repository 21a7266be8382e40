/** The logger interface that the transport needs. As with pino, the arguments are fields, then a stable event name. */
export interface TransportLog {
  info(fields: object, event: string): void;
  warn(fields: object, event: string): void;
}
