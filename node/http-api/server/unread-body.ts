/** Handles unread request bodies: tracks `Expect: 100-continue`, and limits how much of a rejected body is drained. */
import type { IncomingMessage, ServerResponse } from 'node:http';

/**
 * How much of a rejected body is drained so that the client can receive the response. Beyond this size, the connection
 * is closed.
 */
export const DRAINABLE_BYTES: number = 8 * 1024 * 1024;

const awaiting = new WeakSet<IncomingMessage>();

/** Records that the client sent `Expect: 100-continue` and is waiting before it sends the body. */
export function markAwaitingContinue(request: IncomingMessage): void {
  awaiting.add(request);
}

export function awaitsContinue(request: IncomingMessage): boolean {
  return awaiting.has(request);
}

export function sendContinue(request: IncomingMessage, response: ServerResponse): void {
  if (awaiting.delete(request)) response.writeContinue();
}
