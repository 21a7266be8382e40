/** Logs a user in with etcd's Authenticate call. */

import { checkArgument, text } from '../arguments.ts';
import { QuorateError } from '../errors.ts';
import type { Secret } from '../options.ts';
import { Caller, type CallerOptions } from './caller.ts';
import { Credentials, type LoginFailureListener } from './credentials.ts';
import type { Request } from './http-request.ts';

/**
 * Makes a gateway call fail immediately if the member has no leader. Without this header, the member waits and looks
 * unreachable.
 */
export const REQUIRE_LEADER: Readonly<Record<string, string>> = { 'grpc-metadata-hasleader': 'true' };

/**
 * Creates credentials that fetch tokens by user name and password. The first login waits until a member rejects the
 * placeholder token, because authentication may be disabled, and a login needs a quorum while some calls do not.
 * @param anonymous the options for calls without a token
 * @param endpoints a function that returns the endpoints in the order in which the next login tries them
 */
export function logIn(
  anonymous: CallerOptions,
  endpoints: () => readonly string[],
  name: string,
  password: Secret,
): Credentials {
  let delayCause: QuorateError | null = null;
  const fetchToken = async (onFailure: LoginFailureListener, signal: AbortSignal) => {
    delayCause = null;
    const current = typeof password === 'string' ? password : await password();
    checkArgument('the result of the password function', current, text);
    const request: Request = {
      method: 'POST',
      path: '/v3/auth/authenticate',
      headers: REQUIRE_LEADER,
      body: { name, password: current },
      isRepeatable: true,
      isReadOnly: true,
      expects: 'token',
    };
    let failureCount = 0;
    const onRetry = (error: QuorateError): void => {
      delayCause = moreInformative(delayCause, error);
      anonymous.onRetry(error);
      onFailure(error, ++failureCount >= caller.endpoints.length);
    };
    const caller = new Caller({ ...anonymous, endpoints: endpoints(), onRetry });
    try {
      return (await caller.json<{ token: string }>(request, { signal })).token;
    } catch (error) {
      throw error instanceof QuorateError ? moreInformative(delayCause, error) : error;
    }
  };
  return new Credentials(fetchToken, { delayCause: () => delayCause });
}

/** Prefers a member's error response to the failure to reach another member. */
function moreInformative(earlier: QuorateError | null, last: QuorateError): QuorateError {
  return last.code === 'unreachable' && earlier !== null && earlier.code !== 'unreachable' ? earlier : last;
}
