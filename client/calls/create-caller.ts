/** Creates the `Caller` for a client's options, including its token or login. */
import { checkOptions } from '../arguments.ts';
import { QuorateError } from '../errors.ts';
import { type ClientOptions, clientOptions } from '../options.ts';
import { CALL_TIMEOUT_MS } from './call-budget.ts';
import { Caller, type CallerOptions } from './caller.ts';
import { tokensFrom } from './credentials.ts';
import { logIn } from './login.ts';
import { isShareable } from './shared-fetch.ts';

/** @throws {QuorateError} `invalid_request` if the options are invalid */
export function createCaller(options: ClientOptions): Caller {
  checkOptions(options, clientOptions);
  const { timeoutMs, attemptTimeoutMs, timeoutExcludesTransfers, isAttemptTimeoutDefault, token, user, password } =
    options;
  const endpoints = (options.endpoints ?? []).map(checkedEndpoint);
  if (endpoints.length === 0) throw new QuorateError('invalid_request', 'endpoints: at least one endpoint is required');
  if (timeoutMs !== undefined && !(timeoutMs > 0 && timeoutMs <= CALL_TIMEOUT_MS)) {
    throw new QuorateError('invalid_request', `timeoutMs: ${timeoutMs} is not between 1 and ${CALL_TIMEOUT_MS}`);
  }
  const anonymous: CallerOptions = {
    endpoints,
    headers: {},
    credentials: null,
    timeouts: { timeoutMs, attemptTimeoutMs, timeoutExcludesTransfers, isAttemptTimeoutDefault },
    fetch: options.fetch ?? globalThis.fetch.bind(globalThis),
    isFetchShareable: isShareable(options.fetch ?? globalThis.fetch),
    onRetry: options.onRetry ?? (() => undefined),
    allowStandby: options.allowStandby,
    onStandbyRead: options.onStandbyRead,
  };
  if ((user === undefined) !== (password === undefined) || (user !== undefined && token !== undefined))
    throw new QuorateError('invalid_request', 'specify either both user and password, or a token');
  if (typeof token === 'function') return new Caller({ ...anonymous, credentials: tokensFrom(token) });
  if (token !== undefined) return new Caller({ ...anonymous, headers: { authorization: `Bearer ${token}` } });
  if (user === undefined) return new Caller(anonymous);
  // A login tries the endpoints in the same order as other calls. Otherwise a call that has already skipped a hung
  // member would wait for that member again during the login.
  const credentials = logIn(anonymous, () => caller.endpointsInTurn, user, password!);
  const caller: Caller = new Caller({ ...anonymous, credentials });
  return caller;
}

function checkedEndpoint(endpoint: string): string {
  // A delimiter in a password moves the `@` into the path or the query, so a parsed URL may show no credentials.
  if (String(endpoint).includes('@')) {
    const advice = "remove them from the URL, and use the options 'user' and 'password'";
    throw new QuorateError('invalid_request', `an endpoint must not contain a user name or password: ${advice}`);
  }
  let url: URL;
  try {
    url = new URL(endpoint);
  } catch {
    throw new QuorateError('invalid_request', `endpoint '${endpoint}' is not a URL such as http://127.0.0.1:2379`);
  }
  if (url.protocol !== 'http:' && url.protocol !== 'https:') {
    throw new QuorateError('invalid_request', `endpoint '${endpoint}' must begin with http:// or https://`);
  }
  return url.href.replace(/\/+$/, '');
}
