/** Sends a call to whichever member leads. See leader-calls.ts for the handlers. */

import type { Clock } from '../../../platform/runtime/clock.ts';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import type { RequestOptions } from '../api/types.ts';
import { type CallBody, type CallName, type CallResult, isRepeatableLeaderCall } from '../peers/member-calls.ts';
import type { Replica } from '../replica/replica.ts';
import type { Waiters } from '../state/waiters.ts';

type Dependencies = {
  /** @throws RequestError while this member is not serving */
  readonly serving: () => Replica;
  readonly waiters: Waiters;
  readonly clock: Clock;
  readonly timing: { readonly heartbeatIntervalMs: number; readonly electionTimeoutMs: number };
};

/**
 * During a leader change, the called member may no longer lead. The call then had no effect or is safe to repeat, and
 * is retried.
 */
export async function callLeader<N extends CallName>(
  { serving, waiters, clock, timing }: Dependencies,
  name: N,
  body: CallBody<N>,
  options: RequestOptions,
): Promise<CallResult<N>> {
  const { leader } = serving();
  const deadlineMs = clock.nowMs() + options.timeoutMs;
  const leftMs = (): number => Math.max(0, deadlineMs - clock.nowMs());
  const isRepeatable = isRepeatableLeaderCall(name);
  for (let refusal: RequestError | null = null; ;) {
    await waiters.until(() => leader.isKnown, leftMs());
    const { id, term } = leader;
    try {
      return await leader.ask(name, body, { ...options, timeoutMs: leftMs() });
    } catch (error) {
      if (options.mayForward !== false && isNotLeader(error)) refusal = error;
      else if (refusal === null || !isRepeatable || !lacksResponse(error)) throw error;
      const hasMoved = (): boolean => leader.isKnown && (leader.id !== id || leader.term > term);
      // Only a call to another member ends at the deadline.
      const attemptMs = leader.isSelf ? timing.electionTimeoutMs : 0;
      // A busy leader can fail to confirm its quorum within an election timeout, and still remain the leader.
      const mayRepeat = isRepeatable && leftMs() > timing.heartbeatIntervalMs + attemptMs;
      if (mayRepeat) await waiters.until(hasMoved, timing.heartbeatIntervalMs);
      else if (!(await waiters.until(hasMoved, leftMs()))) throw refusal;
    }
  }
}

function lacksResponse(error: unknown): boolean {
  return error instanceof RequestError && ['timeout', 'outcome_unknown'].includes(error.code);
}

/** Whether the called member is not the leader. It may not know a leader yet. */
export function isNotLeader(error: unknown): error is RequestError {
  return error instanceof RequestError && (error.code === 'not_leader' || error.code === 'no_leader');
}
