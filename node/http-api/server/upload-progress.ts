/** Records when the bodies of requests with an upload ID last made progress, which their clients cannot observe. */

import type { IncomingMessage, ServerResponse } from 'node:http';
import { type ApiUploads, UPLOAD_HEADER } from '../../../client/api/uploads.ts';
import { attendBody } from '../../admission/body-pace.ts';

export class UploadProgress {
  readonly #uploadsById = new Map<string, { readonly request: IncomingMessage; progressMs: number }>();

  /** Call when the body starts to flow. The upload is reported until the response ends. */
  track(request: IncomingMessage, response: ServerResponse): void {
    const id = request.headers[UPLOAD_HEADER];
    // A pipelined response has no socket yet, and may never emit 'close'.
    if (typeof id !== 'string' || response.closed || response.socket === null) return;
    const upload = { request, progressMs: performance.now() };
    this.#uploadsById.set(id, upload);
    request.on('data', () => {
      upload.progressMs = performance.now();
    });
    response.once('close', () => this.#uploadsById.delete(id));
  }

  report(ids: readonly string[]): ApiUploads['uploads'] {
    return ids.flatMap((id) => {
      const upload = this.#uploadsById.get(id);
      if (upload === undefined) return [];
      attendBody(upload.request);
      return [{ id, idle_ms: Math.round(performance.now() - upload.progressMs) }];
    });
  }
}
