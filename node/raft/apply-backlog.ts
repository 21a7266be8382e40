/**
 * Backpressure: a member whose state machine lags too far behind its log accepts no more entries until it catches up.
 */
import { isWithholding } from './commit-notice.ts';
import type { Core } from './core.ts';

/**
 * Whether the committed but unapplied entries exceed this member's memory limit. Always false while this member
 * withholds a committed configuration (commit-notice.ts). Nothing is applied until other members learn of that commit,
 * and they may need this member's acknowledgement to learn of it.
 */
export function isBacklogged(core: Core): boolean {
  return core.log.unappliedBytes > core.options.maxUnappliedBytes && !isWithholding(core);
}
