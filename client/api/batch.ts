/**
 * `POST /v1/batch`, which carries concurrent calls in one request. Its body is one frame, and its response is a stream of
 * frames. A frame is a line with a JSON array of entries, followed by their bodies in the same order.
 */

export const BATCH_PATH = '/v1/batch';
export const BATCH_CONTENT_TYPE = 'application/vnd.quorate.batch';
/** The response header by which a member announces the route. */
export const BATCH_HEADER = 'x-quorate-batch';

export const MAX_BATCH_CALLS = 128;
export const MAX_BATCH_BYTES: number = 256 << 10;
/** Limits the path of a call, and separately its body. */
export const MAX_CALL_BYTES: number = 16 << 10;

/** Replaces a result that is too large for a batch. The call has run, and the client must repeat it in its own request. */
export const SEND_SINGLY_STATUS = 303;

export type ApiBatchCall = {
  method: string;
  /** With the query. */
  path: string;
  /** By lowercase name. */
  headers?: Readonly<Record<string, string>> | undefined;
  body_bytes?: number;
};

export type ApiBatchResult = {
  /** The index of the call in the request. */
  call: number;
  status: number;
  /** Alternating names and values. */
  headers: readonly string[];
  body_bytes: number;
};
