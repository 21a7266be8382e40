/** Calls etcd's JSON gateway (`/v3/`) with the retries and error codes of the HTTP API. */

import type { ApiErrorBody, ApiErrorCode } from '../api/errors.ts';
import type { Caller } from '../calls/caller.ts';
import { createCaller } from '../calls/create-caller.ts';
import { REPLACED_REFUSAL } from '../errors.ts';
import type { ClientOptions } from '../options.ts';

export function createGatewayCaller(options: ClientOptions): Caller {
  const { fetch = globalThis.fetch } = options;
  return createCaller({ ...options, fetch: async (url, init) => toHttpApiError(await fetch(url, init)) });
}

/** Maps the gateway's errors to the codes of the HTTP API, which determine what the client retries. */
const codes: readonly (readonly [refusal: RegExp, code: ApiErrorCode])[] = [
  [REPLACED_REFUSAL, 'replaced'],
  [/^this cluster (follows cluster|is a standby)/, 'follower'],
  [/user name is empty|authentication failed/, 'unauthenticated'],
  [/revision of auth store is old/, 'auth_outdated'],
  [/no leader|unhealthy cluster/, 'no_leader'],
  [/too many requests/, 'overloaded'],
  [/server stopped/, 'stopping'],
];

/** Clearer replacements for etcd's error messages that do not explain the cause. */
const EXPLANATIONS: ReadonlyMap<string, string> = new Map([
  [
    'invalid auth management',
    'the root user and the root role are required while authentication is enabled; run quorate auth disable first',
  ],
  [
    'authentication is not enabled',
    'authentication is not enabled, so no user can log in; omit --user, and pass the admin token if there is one',
  ],
  ['no leader', 'no leader is known: a quorum of members is unreachable, or an election is in progress'],
  ['permission denied', 'permission denied: this call requires the root role'],
]);

async function toHttpApiError(response: Response): Promise<Response> {
  if (response.ok) return response;
  const body = (await response.json().catch(() => null)) as { message?: string } | null;
  const refusal = body?.message?.replace(/^etcdserver: /, '');
  if (refusal === undefined) return new Response(null, response);
  const message = EXPLANATIONS.get(refusal) ?? refusal;
  const error: ApiErrorBody['error'] = { code: codeOf(response.status, refusal), message };
  return Response.json({ error }, response);
}

function codeOf(status: number, message: string): ApiErrorCode {
  const known = codes.find(([refusal]) => refusal.test(message));
  if (known !== undefined) return known[1];
  if (status === 401) return 'unauthenticated';
  if (status === 403) return 'permission_denied';
  if (status === 500) return 'internal';
  return status > 500 ? 'outcome_unknown' : 'auth_refused';
}
