/** The HTTP requests behind the status and membership methods of `Client`, which documents them. */
import { checkArgument, checkOptions, wholeNumber } from './arguments.ts';
import { type Caller, type CallOptions, callOptions } from './caller.ts';
import { QuorateError } from './errors.ts';
import { readReadiness } from './readiness.ts';
import { read } from './requests.ts';
import type {
  ApiAddMember,
  ApiAddMemberResponse,
  ApiBootstrap,
  ApiCluster,
  ApiConfigResponse,
  ApiExpected,
  ApiJoin,
  ApiReadiness,
  ApiRecover,
  ApiReplaceVoters,
  ApiStatus,
  ApiTransfer,
  ApiTransferResponse,
  ApiVersion,
} from './types.ts';

export function status(caller: Caller, options: CallOptions): Promise<ApiStatus> {
  return caller.json({ method: 'GET', path: '/v1/status', isRepeatable: true }, options);
}

export function version(caller: Caller, options: CallOptions): Promise<ApiVersion> {
  return caller.json({ method: 'GET', path: '/version', isRepeatable: true }, options);
}

/**
 * Bypasses the retries of `Caller`, because a member that is not ready responds with 503, and the body of that response
 * is the result.
 */
export async function readiness(
  caller: Caller,
  fetch: typeof globalThis.fetch,
  options: CallOptions,
): Promise<ApiReadiness> {
  checkOptions(options, callOptions);
  const endpoint = onlyEndpoint(caller, 'readiness');
  const response = await fetch(`${endpoint}/readyz?verbose`, {
    headers: { accept: 'application/json' },
    signal: options.signal ?? null,
  });
  return readReadiness(response, endpoint);
}

export function membership(caller: Caller, options: CallOptions): Promise<ApiCluster> {
  return read(caller, '/v1/cluster', new URLSearchParams(), options);
}

export function bootstrap(caller: Caller, record: ApiBootstrap, options: CallOptions): Promise<ApiBootstrap> {
  return caller.json({ method: 'POST', path: '/v1/bootstrap', body: record, isRepeatable: true }, options);
}

export async function join(caller: Caller, record: ApiJoin, options: CallOptions): Promise<void> {
  await caller.json({ method: 'POST', path: '/v1/join', body: record, isRepeatable: true }, options);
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
  return reconfigure(caller, 'POST', '/v1/cluster/transfer-leader', to, options);
}

export async function recover(caller: Caller, record: ApiRecover, options: CallOptions): Promise<void> {
  onlyEndpoint(caller, 'recover', ', the surviving member');
  await caller.json({ method: 'POST', path: '/v1/recover', body: record, isRepeatable: true }, options);
}

export async function stopTogether(caller: Caller, options: CallOptions): Promise<void> {
  onlyEndpoint(caller, 'stopTogether');
  await caller.json({ method: 'POST', path: '/v1/stop-together', isRepeatable: true }, options);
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
): Promise<T> {
  return caller.json({ method, path, body, isRepeatable: false, mayWait: true }, options);
}

function memberPath(id: number): string {
  checkArgument('the member ID', id, wholeNumber);
  return `/v1/cluster/members/${id}`;
}

/** @param which text that is appended to the error to say which endpoint is required */
function onlyEndpoint({ endpoints: [endpoint, another] }: Caller, call: string, which = ''): string {
  if (endpoint !== undefined && another === undefined) return endpoint;
  throw new QuorateError('invalid_request', `${call}: specify exactly one endpoint${which}`);
}
