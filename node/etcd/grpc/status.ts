/** gRPC status codes, and the error type that carries one to the client. */
import type { LimitName } from '../../admission/limit-table.ts';

export const Code = {
  Ok: 0,
  Canceled: 1,
  Unknown: 2,
  InvalidArgument: 3,
  DeadlineExceeded: 4,
  NotFound: 5,
  AlreadyExists: 6,
  PermissionDenied: 7,
  ResourceExhausted: 8,
  FailedPrecondition: 9,
  Aborted: 10,
  OutOfRange: 11,
  Unimplemented: 12,
  Internal: 13,
  Unavailable: 14,
  DataLoss: 15,
  Unauthenticated: 16,
} as const;

export type Code = (typeof Code)[keyof typeof Code];

const names: readonly string[] = Object.keys(Code).map((name) => (name === 'Ok' ? 'OK' : name));

/** The code's name as used by most gRPC libraries and their metrics. */
export function codeName(code: Code): string {
  return names[code]!;
}

/** An error whose code and message are sent to the client verbatim. */
export class GrpcError extends Error {
  readonly code: Code;
  /** The limit that has refused the request, if any. */
  readonly limit: LimitName | undefined;

  constructor(code: Code, message: string, limit?: LimitName) {
    super(message);
    this.name = 'GrpcError';
    this.code = code;
    this.limit = limit;
  }
}

export function deadlineExceeded(): GrpcError {
  return new GrpcError(Code.DeadlineExceeded, 'context deadline exceeded');
}

const UNSAFE = /[^\x20-\x24\x26-\x7e]/;

/** Encodes a `grpc-message` value: everything except printable ASCII becomes percent-encoded UTF-8. */
export function encodeMessage(message: string): string {
  if (!UNSAFE.test(message)) return message;
  let encoded = '';
  for (const byte of Buffer.from(message)) {
    const isSafe = byte >= 0x20 && byte <= 0x7e && byte !== 0x25;
    encoded += isSafe ? String.fromCharCode(byte) : `%${byte.toString(16).toUpperCase().padStart(2, '0')}`;
  }
  return encoded;
}
