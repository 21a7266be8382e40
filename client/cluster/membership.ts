/** The requests for bootstrap, membership changes and quorum recovery. */

import type { ApiLeaderView } from '../api/leader-view.ts';
import type {
  ApiAddMember,
  ApiAddMemberResponse,
  ApiBootstrap,
  ApiCluster,
  ApiConfigResponse,
  ApiExpected,
  ApiJoin,
  ApiRecover,
  ApiReplaceVoters,
  ApiTransfer,
  ApiTransferResponse,
} from '../api/membership.ts';
import { checkArgument, wholeNumber } from '../arguments.ts';
import type { Caller, CallOptions } from '../calls/caller.ts';
import type { Expected } from '../calls/member-result.ts';
import { onlyEndpoint, read } from '../calls/requests.ts';

export function readCluster(caller: Caller, options: CallOptions): Promise<ApiCluster> {
  return read(caller, '/v1/cluster', new URLSearchParams(), options, { expects: 'config_index', needsPrimary: false });
}

export function readLeaderView(caller: Caller, options: CallOptions): Promise<ApiLeaderView> {
  return read(caller, '/v1/cluster/leader', new URLSearchParams(), options, { expects: 'peers', needsPrimary: false });
}

export function bootstrap(caller: Caller, record: ApiBootstrap, options: CallOptions): Promise<ApiBootstrap> {
  const request = { method: 'POST', path: '/v1/bootstrap', body: record, isRepeatable: true } as const;
  return caller.json({ ...request, expects: 'cluster_id' }, options);
}

export async function join(caller: Caller, record: ApiJoin, options: CallOptions): Promise<void> {
  await caller.json({ method: 'POST', path: '/v1/join', body: record, isRepeatable: true, expects: 'ok' }, options);
}

export function addMember(caller: Caller, member: ApiAddMember, options: CallOptions): Promise<ApiAddMemberResponse> {
  return reconfigure(caller, 'POST', '/v1/cluster/members', member, options);
}

export async function promoteMember(
  caller: Caller,
  id: number,
  expected: ApiExpected,
  options: CallOptions,
): Promise<ApiConfigResponse> {
  return reconfigure(caller, 'POST', `${memberPath(id)}/promote`, expected, options);
}

export async function removeMember(
  caller: Caller,
  id: number,
  expected: ApiExpected,
  options: CallOptions,
): Promise<ApiConfigResponse> {
  return reconfigure(caller, 'DELETE', memberPath(id), expected, options);
}

export function replaceVoters(
  caller: Caller,
  target: ApiReplaceVoters,
  options: CallOptions,
): Promise<ApiConfigResponse> {
  return reconfigure(caller, 'PUT', '/v1/cluster/members', target, options);
}

export function transferLeader(caller: Caller, to: ApiTransfer, options: CallOptions): Promise<ApiTransferResponse> {
  return reconfigure(caller, 'POST', '/v1/cluster/transfer-leader', to, options, 'leader');
}

export async function recover(caller: Caller, record: ApiRecover, options: CallOptions): Promise<void> {
  onlyEndpoint(caller, 'recover', ', the surviving member');
  await caller.json({ method: 'POST', path: '/v1/recover', body: record, isRepeatable: true, expects: 'ok' }, options);
}

export async function stopTogether(caller: Caller, options: CallOptions): Promise<void> {
  onlyEndpoint(caller, 'stopTogether');
  await caller.json({ method: 'POST', path: '/v1/stop-together', isRepeatable: true, expects: 'ok' }, options);
}

export async function reportQuorumElsewhere(caller: Caller, options: CallOptions): Promise<void> {
  onlyEndpoint(caller, 'quorumElsewhere');
  await caller.json({ method: 'POST', path: '/v1/quorum-elsewhere', isRepeatable: true, expects: 'ok' }, options);
}

/**
 * These requests have no idempotency key, so they are not retried after an unknown outcome: the program must decide.
 */
function reconfigure<T>(
  caller: Caller,
  method: 'POST' | 'PUT' | 'DELETE',
  path: string,
  body: object,
  options: CallOptions,
  expects: Expected = 'config_index',
): Promise<T> {
  return caller.json({ method, path, body, isRepeatable: false, mayWait: true, expects }, options);
}

function memberPath(id: number): string {
  checkArgument('the member ID', id, wholeNumber);
  return `/v1/cluster/members/${id}`;
}
