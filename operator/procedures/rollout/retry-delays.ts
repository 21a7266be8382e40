/** How long the rollout waits after a failure. */
import type { ClusterView, Instance } from '../../view/cluster-view.ts';
import { PERSISTENT_FAILURES, type StateOf } from '../../view/rollout-state.ts';
import { diagnoseStart, startTimeoutMs } from '../../view/start-delay.ts';

const FIRST_RETRY_MS = 60_000;
const MAX_DOUBLINGS = 6;
/** Without a quorum, a repair is the only remedy that loses no data, so the first retries come quickly. */
const QUICK_RETRIES_WITHOUT_QUORUM = 2;
/** Every new pod restarts the healing timer. Repairs of a dead disk must not postpone its replacement forever. */
const HEALING_TIMEOUTS_BETWEEN_REPAIRS = 2;
/** Keeps a member down for less than 10% of the time, including its return to the proven template. */
const UPTIME_PER_DOWNTIME = 10;
/** The user pauses a trial over a weekend, or the operator is down. That time says nothing about the next trial. */
const MAX_COUNTED_TIMEOUTS = 2;

export function retryDelayMs(earlierFailures: number): number {
  return FIRST_RETRY_MS * 2 ** Math.min(earlierFailures, MAX_DOUBLINGS);
}

export function repairDelayMs({ configuration, spec }: ClusterView, earlierFailures: number): number {
  const delayMs = retryDelayMs(earlierFailures);
  if (configuration === null && earlierFailures < QUICK_RETRIES_WITHOUT_QUORUM) return delayMs;
  const healingTimeoutMs = spec.healing.notReadyAfterSeconds * 1000;
  return delayMs + HEALING_TIMEOUTS_BETWEEN_REPAIRS * healingTimeoutMs;
}

/** How long healthy members keep running after this trial has failed, if the template looks hopeless by then. */
export function trialDelayMs(view: ClusterView, { history, sinceMs }: StateOf<'Trial'>, subject: Instance): number {
  if (history.failures + 1 < PERSISTENT_FAILURES) return 0;
  const timeoutMs = startTimeoutMs(view, subject, diagnoseStart(view, subject)?.kind ?? 'Error', history.failures);
  return UPTIME_PER_DOWNTIME * Math.min(view.nowMs - sinceMs, MAX_COUNTED_TIMEOUTS * timeoutMs);
}
