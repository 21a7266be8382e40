/**
 * A member whose log goes on while its state machine does not keep up takes nothing more until the state machine has
 * caught up.
 */
import { isWithholding } from './commit-notice.ts';
import type { Core } from './core.ts';

/**
 * Whether more is committed and not applied than this member may keep in memory. Entries that are withheld do not count:
 * they wait for the other members' news, for which those may need this member's acknowledgement.
 */
export function isBacklogged(core: Core): boolean {
  return core.log.unappliedBytes > core.options.maxUnappliedBytes && !isWithholding(core);
}
