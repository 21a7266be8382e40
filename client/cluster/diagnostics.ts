/** The requests for a member's status and load. */

import type { ApiDisconnected, ApiTop } from '../api/load.ts';
import type { ApiReadiness, ApiStatus, ApiVersion } from '../api/status.ts';
import { checkArgument, checkOptions, text, wholeNumber } from '../arguments.ts';
import { detectCacheOption } from '../calls/caching.ts';
import { type Caller, type CallOptions, callOptions } from '../calls/caller.ts';
import type { Request } from '../calls/http-request.ts';
import { onlyEndpoint } from '../calls/requests.ts';
import { QuorateError } from '../errors.ts';
import { type ClientOptions, type TopOptions, topOptions } from '../options.ts';
import { readReadiness } from './readiness.ts';

/** The time that an overloaded member gets to respond, in addition to a measurement. */
const RESPONSE_TIMEOUT_MS = 15_000;

/** The status of one member, or the error that prevented reading it. */
export type EndpointStatus = { readonly endpoint: string } & (
  | { readonly status: ApiStatus }
  | { readonly error: QuorateError }
);

type StatusReader = {
  readonly endpoints: readonly string[];
  at(endpoint: string): { status(options: CallOptions): Promise<ApiStatus> };
};

export function readStatus(caller: Caller, options: CallOptions): Promise<ApiStatus> {
  return caller.json({ method: 'GET', path: '/v1/status', isRepeatable: true, expects: 'incarnation' }, options);
}

export async function readStatuses(client: StatusReader, options: CallOptions): Promise<EndpointStatus[]> {
  checkOptions(options, callOptions);
  const timeoutMs = options.timeoutMs ?? 3_000;
  return Promise.all(
    client.endpoints.map(async (endpoint) => {
      try {
        return { endpoint, status: await client.at(endpoint).status({ ...options, timeoutMs }) };
      } catch (error) {
        if (error instanceof QuorateError) return { endpoint, error };
        throw error;
      }
    }),
  );
}

export async function measureLoad(caller: Caller, options: TopOptions): Promise<ApiTop> {
  checkOptions(options, topOptions);
  const { seconds = 2, limit = 10, depth = 2, ...rest } = options;
  const query = new URLSearchParams({ seconds: String(seconds), limit: String(limit), depth: String(depth) });
  return measure(caller, { method: 'GET', path: '/v1/top', query, expects: 'clients' }, seconds, rest);
}

export async function disconnectClient(caller: Caller, address: string, options: CallOptions): Promise<number> {
  checkArgument('the address', address, text);
  const query = new URLSearchParams({ client: address });
  const request: Request = { method: 'DELETE', path: '/v1/top', query, isRepeatable: false, expects: 'disconnected' };
  return (await caller.json<ApiDisconnected>(request, options)).disconnected;
}

export async function recordCpuProfile(caller: Caller, seconds: number, options: CallOptions): Promise<object> {
  checkOptions(options, callOptions);
  checkArgument('the number of seconds', seconds, wholeNumber);
  const query = new URLSearchParams({ seconds: String(seconds) });
  return measure(caller, { method: 'POST', path: '/v1/profile', query, expects: 'nodes' }, seconds, options);
}

export function readVersion(caller: Caller, options: CallOptions): Promise<ApiVersion> {
  return caller.json({ method: 'GET', path: '/version', isRepeatable: true, expects: 'quorate' }, options);
}

export async function checkReadiness(
  caller: Caller,
  { fetch = globalThis.fetch }: ClientOptions,
  options: CallOptions,
): Promise<ApiReadiness> {
  checkOptions(options, callOptions);
  const endpoint = onlyEndpoint(caller, 'readiness');
  // Bypass the retries, because a member that is not ready responds with 503, and that response is the result.
  const response = await fetch(`${endpoint}/readyz?verbose`, {
    headers: { accept: 'application/json' },
    ...detectCacheOption(fetch),
    signal: options.signal ?? null,
  });
  return readReadiness(response, endpoint);
}

function measure<T>(
  caller: Caller,
  target: Pick<Request, 'method' | 'path' | 'query' | 'expects'>,
  seconds: number,
  options: CallOptions,
): Promise<T> {
  const workTimeoutMs = seconds * 1000 + RESPONSE_TIMEOUT_MS;
  return caller.json({ ...target, isRepeatable: false, isReadOnly: true, workTimeoutMs }, options);
}
