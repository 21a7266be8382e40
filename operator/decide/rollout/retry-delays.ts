/** How long the rollout waits after a failure. */
import type { ClusterView } from '../view/cluster-view.ts';

const FIRST_RETRY_MS = 60_000;
const MAX_DOUBLINGS = 6;
/** Without a quorum, a repair is the only remedy that loses no data, so the first retries come quickly. */
const QUICK_RETRIES_WITHOUT_QUORUM = 2;
/** Every new pod restarts the healing timer. Repairs of a dead disk must not postpone its replacement forever. */
const HEALING_TIMEOUTS_BETWEEN_REPAIRS = 2;

export function retryDelayMs(earlierFailures: number): number {
  return FIRST_RETRY_MS * 2 ** Math.min(earlierFailures, MAX_DOUBLINGS);
}

export function repairDelayMs({ configuration, spec }: ClusterView, earlierFailures: number): number {
  const delayMs = retryDelayMs(earlierFailures);
  if (configuration === null && earlierFailures < QUICK_RETRIES_WITHOUT_QUORUM) return delayMs;
  const healingTimeoutMs = spec.healing.notReadyAfterSeconds * 1000;
  return delayMs + HEALING_TIMEOUTS_BETWEEN_REPAIRS * healingTimeoutMs;
}
