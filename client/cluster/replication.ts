/** The requests for replication between clusters. */

import type { ApiFollow, ApiFollowed, ApiReplayResponse, ApiReplicationChange } from '../api/replication.ts';
import { checkArgument, textOrBytes } from '../arguments.ts';
import { toBytes } from '../bytes.ts';
import type { Caller, CallOptions } from '../calls/caller.ts';

export function readFollowed(caller: Caller, options: CallOptions): Promise<ApiFollowed> {
  return caller.json({ method: 'GET', path: '/v1/follow', isRepeatable: true, mayWait: true }, options);
}

export function followCluster(caller: Caller, body: ApiFollow, options: CallOptions): Promise<ApiFollowed> {
  return postRepeatable(caller, '/v1/follow', body, options);
}

export function changeReplication(
  caller: Caller,
  body: ApiReplicationChange,
  options: CallOptions,
): Promise<ApiFollowed> {
  return postRepeatable(caller, '/v1/replication', body, options);
}

export function replay(caller: Caller, revisions: Uint8Array, options: CallOptions): Promise<ApiReplayResponse> {
  checkArgument('the revisions', revisions, textOrBytes);
  return postRepeatable(caller, '/v1/replay', toBytes(revisions), options);
}

/** In these routes, `follower` means that the change is invalid in the cluster's state. */
function postRepeatable<T>(caller: Caller, path: string, body: object, options: CallOptions): Promise<T> {
  return caller.json({ method: 'POST', path, body, isRepeatable: true, mayWait: true, primarySearch: 'None' }, options);
}
