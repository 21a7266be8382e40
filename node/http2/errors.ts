/** Protocol errors by the peer (RFC 9113, section 5.4). */
import type { ErrorCode } from './protocol.ts';

/** An error that closes the whole connection. */
export class ConnectionError extends Error {
  readonly code: ErrorCode;

  constructor(code: ErrorCode, message: string) {
    super(message);
    this.name = 'ConnectionError';
    this.code = code;
  }
}

/** An error that resets one stream. */
export class StreamError extends Error {
  readonly code: ErrorCode;

  constructor(code: ErrorCode, message: string) {
    super(message);
    this.name = 'StreamError';
    this.code = code;
  }
}
