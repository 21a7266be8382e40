/** Writes named events to the member's log. */
export type ApiLogger = { error(fields: object, event: string): void };
