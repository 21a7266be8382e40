/**
 * Backpressure: a member whose state machine lags too far behind its log accepts no more entries until it catches up.
 */
import { isWithholding } from './commit-notice.ts';
import type { Core } from './core.ts';

/**
 * Whether the committed but unapplied entries exceed this member's memory limit. Always false while a configuration is
 * withheld (commit-notice.ts): the entries then wait for other members to learn of the commit, which may require this
 * member's acknowledgement.
 */
export function isBacklogged(core: Core): boolean {
  return core.log.unappliedBytes > core.options.maxUnappliedBytes && !isWithholding(core);
}
