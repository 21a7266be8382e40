/**
 * Prevents hot loops when an action has no effect, or when reconciliations keep ending with a stale view. A stale view
 * is a write that the API server rejects because the operator's copy of the object is outdated.
 */
import { backoffMs } from '../../platform/runtime/backoff.ts';
import type { Action } from '../plan/actions.ts';

const BACKOFF = { minMs: 250, maxMs: 10_000 };
/** A drain is repeated on purpose, and would expire during a backoff. */
const DRAIN_RENEWAL_MS = 1000;
/** The requeue delay after a stale view, which gives the cache time to catch up. */
export const STALE_VIEW_MS = 200;
/** The maximum number of consecutive stale views. A cache that merely lags catches up before this limit. */
const MAX_STALE_VIEWS = 10;

export class RequeueBackoff {
  /** The last action and its number of consecutive repetitions. */
  #last: { readonly action: string; readonly times: number } | null = null;
  /** The number of consecutive reconciliations that ended with a stale view. */
  #staleViews = 0;

  /** The requeue delay in milliseconds; 0 if the action differs from the previous one. */
  afterAction(action: Action): number {
    const text = JSON.stringify(action);
    const times = this.#last?.action === text ? this.#last.times + 1 : 1;
    this.#last = { action: text, times };
    if (times === 1) return 0;
    return action.kind === 'LeaveServices' ? DRAIN_RENEWAL_MS : backoffMs(BACKOFF, times - 1);
  }

  /** How many times in a row the last action was performed on identical objects. */
  get repetitions(): number {
    return this.#last?.times ?? 0;
  }

  /**
   * @returns the requeue delay in milliseconds. After too many consecutive stale views, the cause must be something
   * else, such as an admission webhook. The result is then null, and the reconciliation has failed.
   */
  afterStaleView(): number | null {
    this.#staleViews += 1;
    return this.#staleViews > MAX_STALE_VIEWS ? null : STALE_VIEW_MS;
  }

  /** Whether the next stale view counts as a failure. */
  get isViewAlwaysStale(): boolean {
    return this.#staleViews >= MAX_STALE_VIEWS;
  }

  /** Records a completed reconciliation. */
  completed(): void {
    this.#staleViews = 0;
  }

  /** Records a reconciliation with no pending writes or action, so the next action does not count as a repetition. */
  idle(): void {
    this.#last = null;
  }
}
