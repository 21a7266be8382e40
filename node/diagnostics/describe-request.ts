/** The description of a request in `GET /v1/top` and in the slow-request log. It never includes a value. */
import type { ApiTopRequest } from '../../client/api/load.ts';
import type { ClientRequest } from '../admission/client-request.ts';
import { displayRange, displayUser } from './display-text.ts';

export function describeRequest(request: ClientRequest, nowMs: number): ApiTopRequest {
  return {
    client: request.client.address,
    user: displayUser(request.user),
    method: request.method.replace(/^\//, ''),
    ...displayRange(request.range),
    duration_ms: Math.round(nowMs - request.startedMs),
    queued_ms: Math.round(request.queuedMs),
    rows_scanned: request.rowsScanned,
    request_bytes: request.requestBytes,
    response_bytes: request.responseBytes,
  };
}

/** Whether a long duration is normal for the request, because it waits for events or for other clients. */
export function isOpenEnded({ isStream, method }: ClientRequest): boolean {
  return isStream ? !method.endsWith('/RangeStream') : method.endsWith('/Lock') || method.endsWith('/Campaign');
}
