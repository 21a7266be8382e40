/** The HTTP requests behind the diagnostic methods of `Client`, which documents them. */
import { checkArgument, checkOptions, type Kinds, text, wholeNumber } from './arguments.ts';
import { type Caller, type CallOptions, callOptions, type Request } from './caller.ts';
import type { ApiDisconnected, ApiTop } from './types.ts';

export type TopOptions = CallOptions & {
  /** How long to measure, from 1 to 60. Default: 2. */
  readonly seconds?: number | undefined;
  /** The maximum length of each list, up to 100. Default: 10. */
  readonly limit?: number | undefined;
  /** The number of path segments in a key prefix. Default: 2. */
  readonly depth?: number | undefined;
};

const topOptions: Kinds<TopOptions> = { ...callOptions, seconds: wholeNumber, limit: wholeNumber, depth: wholeNumber };

/** The time that an overloaded member gets to respond, in addition to the measurement. */
const RESPONSE_TIMEOUT_MS = 15_000;

export async function top(caller: Caller, options: TopOptions): Promise<ApiTop> {
  checkOptions(options, topOptions);
  const { seconds = 2, limit = 10, depth = 2, ...rest } = options;
  const query = new URLSearchParams({ seconds: String(seconds), limit: String(limit), depth: String(depth) });
  return measure(caller, { method: 'GET', path: '/v1/top', query }, seconds, rest);
}

export async function cpuProfile(caller: Caller, seconds: number, options: CallOptions): Promise<object> {
  checkOptions(options, callOptions);
  checkArgument('the number of seconds', seconds, wholeNumber);
  const query = new URLSearchParams({ seconds: String(seconds) });
  return measure(caller, { method: 'POST', path: '/v1/profile', query }, seconds, options);
}

export async function disconnectClient(caller: Caller, address: string, options: CallOptions): Promise<number> {
  checkArgument('the address', address, text);
  const query = new URLSearchParams({ client: address });
  const request: Request = { method: 'DELETE', path: '/v1/top', query, isRepeatable: false };
  return (await caller.json<ApiDisconnected>(request, options)).disconnected;
}

function measure<T>(
  caller: Caller,
  target: Pick<Request, 'method' | 'path' | 'query'>,
  seconds: number,
  options: CallOptions,
): Promise<T> {
  const { timeoutMs = seconds * 1000 + RESPONSE_TIMEOUT_MS } = options;
  const request = { ...target, isRepeatable: false, isReadOnly: true, attemptTimeoutMs: timeoutMs };
  return caller.json(request, { ...options, timeoutMs });
}
