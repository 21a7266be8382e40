/**
 * Keeps an act that changes nothing, or a pass over one RaftCluster that gets nowhere, from being made over and over
 * without a pause.
 */
import type { Action } from '../decide/types.ts';

const FIRST_MS = 250;
const MOST_MS = 10_000;
/** How soon a pass is made again whose view was old, when the cache has had time to hear of the change. */
export const STALE_VIEW_MS = 200;
/** The most passes in a row that may end with an old view: a cache that is behind catches up within fewer. */
const MAX_STALE_VIEWS = 10;

export class RequeueBackoff {
  /** The last act, and how often it was made in a row. */
  #last: { readonly action: string; readonly times: number } | null = null;
  /** Passes in a row that ended because their view was old. */
  #staleViews = 0;

  /** How long to wait before the next pass, in milliseconds: 0 after an act that differs from the one before it. */
  afterAction(action: Action): number {
    const text = JSON.stringify(action);
    const times = this.#last?.action === text ? this.#last.times + 1 : 1;
    this.#last = { action: text, times };
    return times === 1 ? 0 : Math.min(MOST_MS, FIRST_MS * 2 ** (times - 2));
  }

  /** How many times in a row the last action was performed on identical objects. */
  get repetitions(): number {
    return this.#last?.times ?? 0;
  }

  /**
   * @returns how long to wait before the next pass, in milliseconds; null when so many passes in a row have met an old view
   * that something else must answer so, such as an admission webhook, and the pass has failed
   */
  afterStaleView(): number | null {
    this.#staleViews += 1;
    return this.#staleViews > MAX_STALE_VIEWS ? null : STALE_VIEW_MS;
  }

  /** Whether one more pass with an old view is a failure. */
  get isViewAlwaysStale(): boolean {
    return this.#staleViews >= MAX_STALE_VIEWS;
  }

  /** Notes a pass that got to its end. */
  completed(): void {
    this.#staleViews = 0;
  }

  /** Notes a pass in which everything was written, and there was nothing to do: the next act is no repetition. */
  idle(): void {
    this.#last = null;
  }
}
