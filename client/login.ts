/** Logs a user in, by the call that etcd's clients make for it. */
import { Caller, type CallerOptions, type Request } from './caller.ts';
import { Credentials } from './credentials.ts';
import { QuorateError } from './errors.ts';

/** Makes a member without a leader fail a call to the etcd gateway at once. Otherwise it waits, and looks unreachable. */
export const REQUIRE_LEADER: Readonly<Record<string, string>> = { 'grpc-metadata-hasleader': 'true' };

/**
 * Fetches tokens by name and password. The first calls show none: the members themselves say whether they have users,
 * and one that belongs to no cluster yet could not let anybody in.
 *
 * @param anonymous how members are called without a token
 * @param endpoints in the order in which the next log-in shall ask them
 */
export function logIn(
  anonymous: CallerOptions,
  endpoints: () => readonly string[],
  name: string,
  password: string,
): Credentials {
  const request: Request = {
    method: 'POST',
    path: '/v3/auth/authenticate',
    headers: REQUIRE_LEADER,
    body: { name, password },
    isRepeatable: true,
    isReadOnly: true,
  };
  let hindrance: QuorateError | null = null;
  const onRetry = (error: QuorateError): void => {
    hindrance = moreTelling(hindrance, error);
    anonymous.onRetry(error);
  };
  const caller = new Caller({ ...anonymous, onRetry });
  const fetchToken = async () => {
    hindrance = null;
    try {
      return (await caller.at(endpoints()).json<{ token: string }>(request, {})).token;
    } catch (error) {
      throw error instanceof QuorateError ? moreTelling(hindrance, error) : error;
    }
  };
  return new Credentials(fetchToken, Promise.resolve(null), () => hindrance);
}

/** What a member has answered says more than that another one is away. */
function moreTelling(earlier: QuorateError | null, last: QuorateError): QuorateError {
  return last.code === 'unreachable' && earlier !== null && earlier.code !== 'unreachable' ? earlier : last;
}
