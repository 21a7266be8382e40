/** Decides how long a lock call keeps trying. */
import { type CallOptions, type InternalCallOptions, IS_ESTABLISHED, ON_FAILURE } from '../calls/caller.ts';
import { getRequestQueue, type Priority } from '../calls/request-queue.ts';
import { isOutage } from '../calls/retry.ts';
import type { Client } from '../client.ts';
import { QuorateError } from '../errors.ts';
import { LONGEST_TIMER_MS, waitMs } from '../wait.ts';
import { getQueuedTimers, OutageTimer } from './outage-timer.ts';

/** A lock call in progress. `signal` is aborted when the call must give up. */
export type Contender = {
  readonly client: Client;
  readonly signal: AbortSignal;
  readonly outage: OutageTimer;
  /** Whether the call has ever waited in the lock's queue, even if it has since lost its place. */
  readonly isEstablished: boolean;
};

type Limits = CallOptions & { readonly lockOutageTimeoutMs?: number | undefined };
type Call<T> = (options: InternalCallOptions) => Promise<T>;

const LONGEST_RETRY_PAUSE_MS = 1_000;

/** Runs a lock call until the caller's signal, its timeout or the outage timeout ends it. */
export async function contend<T>(
  client: Client,
  name: string,
  limits: Limits,
  run: (contender: Contender) => Promise<T>,
): Promise<T> {
  const { signal, timeoutMs } = limits;
  signal?.throwIfAborted();
  const ended = new AbortController();
  const outageMs = limits.lockOutageTimeoutMs ?? client.lockOutageTimeoutMs ?? Number.POSITIVE_INFINITY;
  const outage = new OutageTimer(outageMs, (error) => ended.abort(error));
  const expire = () =>
    ended.abort(new QuorateError('timeout', `lock '${name}' was not acquired within the call's timeoutMs`));
  const timer =
    typeof timeoutMs === 'number' && timeoutMs <= LONGEST_TIMER_MS ? setTimeout(expire, timeoutMs) : undefined;
  const cancel = () => ended.abort(signal?.reason);
  signal?.addEventListener('abort', cancel);
  try {
    return await run({ client, signal: ended.signal, outage, isEstablished: false });
  } finally {
    signal?.removeEventListener('abort', cancel);
    clearTimeout(timer);
    outage.reset();
  }
}

/** Makes one call, and reports its failures and its success to the contender's timer and to `others`. */
export async function observeCall<T>(
  { signal, outage, isEstablished }: Contender,
  call: Call<T>,
  others: Iterable<OutageTimer> = [],
): Promise<T> {
  const recordFailure = (error: QuorateError): void => {
    for (const timer of [outage, ...others]) timer.recordFailure(error);
  };
  try {
    const result = await call({ signal, [ON_FAILURE]: recordFailure, [IS_ESTABLISHED]: isEstablished });
    for (const timer of [outage, ...others]) timer.reset();
    return result;
  } catch (error) {
    if (!signal.aborted && error instanceof QuorateError && isOutage(error, isEstablished)) recordFailure(error);
    throw error;
  }
}

/** Repeats a waiter's call until it succeeds or fails permanently. */
export async function retryCall<T>(contender: Contender, call: Call<T>, priority: Priority = 'High'): Promise<T> {
  const { client, signal, outage, isEstablished } = contender;
  const queued = getQueuedTimers(client);
  const send = (): Promise<T> => {
    queued.delete(outage);
    return observeCall(contender, call, queued);
  };
  for (;;) {
    if (outage.isEnabled) queued.add(outage);
    try {
      return await getRequestQueue(client, 'Wait').run(send, { signal }, priority);
    } catch (error) {
      queued.delete(outage);
      if (!(error instanceof QuorateError)) throw error;
      // Without any response so far, the cause may be a wrong endpoint or certificate, which waiting would hide. A call
      // that a clock step has cut short is no sign of that.
      if (!client.hasConnected && error.code !== 'outcome_unknown') throw error;
      // A compaction can interrupt the reading of a queue that has several pages.
      if (!isOutage(error, isEstablished) && error.code !== 'compacted') throw error;
    }
    await waitMs(LONGEST_RETRY_PAUSE_MS * Math.random(), signal);
  }
}
