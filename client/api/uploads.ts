/** How a client learns the progress of its uploads. */

/** The request header with a random ID for `GET /v1/uploads`, which is new for each attempt. */
export const UPLOAD_HEADER = 'x-quorate-upload';

/** The requested uploads that the member is serving, and the time since their last bytes arrived. */
export type ApiUploads = { uploads: { id: string; idle_ms: number }[] };
