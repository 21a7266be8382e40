/**
 * Backpressure: a member whose state machine lags too far behind its log accepts no more entries until it catches up.
 */
import { isWithholding } from './commit-notice.ts';
import type { Core } from './core.ts';

/**
 * Whether the committed but unapplied entries exceed this member's memory limit.
 *
 * Always false while this member waits for others to learn that a configuration is committed (commit-notice.ts). It
 * applies nothing during that wait, and the others may need its acknowledgements, so backpressure could deadlock.
 */
export function isBacklogged(core: Core): boolean {
  return core.log.unappliedBytes > core.options.maxUnappliedBytes && !isWithholding(core);
}
