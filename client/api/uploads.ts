/** How a client learns the progress of its uploads. */

/** The request header with a random ID for `GET /v1/uploads`, which is new for each attempt. */
export const UPLOAD_HEADER = 'x-quorate-upload';

export type ApiUploads = {
  /** The requested uploads that the member is serving, and the time since their last bytes arrived. */
  uploads: { id: string; idle_ms: number }[];
  /** The largest body of a put. */
  max_value_bytes: number;
  /** The largest body of a transaction. */
  max_json_bytes: number;
};
