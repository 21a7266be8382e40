/**
 * Lets a follower without clients apply committed entries in batches, because each batch has a fixed cost. A request
 * first applies the deferred entries, and nothing is deferred while a client waits or watches.
 */

import type { Clock } from '../../../platform/runtime/clock.ts';
import { type Entry, EntryKind } from '../../raft/types.ts';
import { decodeUnlessKeyOperation } from '../../store/codec/index.ts';
import type { AppliedState } from './applied-state.ts';
import { Waiters } from './waiters.ts';

export type DeferredEntriesDependencies = {
  readonly state: Pick<AppliedState, 'apply' | 'appliedIndex' | 'isApplying'>;
  readonly clock: Clock;
  /** Whether this member follows a leader, and has no watch and no pending read or write. */
  readonly isIdleFollower: () => boolean;
};

/** The time between two batches. Entries that arrive less often are not deferred. */
export const BATCH_INTERVAL_MS = 20;
/** From this size, the fixed cost of a batch is negligible. */
export const MAX_DEFERRED_BYTES = 128 << 10;
/** Nothing is deferred for this long after a request, so that the requests of a busy client do not wait. */
export const IN_USE_MS = 100;
/** A serializable read must also succeed while RocksDB is stalled, so requests wait for a batch at most this long. */
export const MAX_WAIT_MS = 100;

export class DeferredEntries {
  readonly #deps: DeferredEntriesDependencies;
  readonly #waiters: Waiters;
  #entries: Entry[] = [];
  #bytes = 0;
  #nextBatchMs = 0;
  #inUseUntilMs = 0;
  /** Pending while entries that were deferred are being applied. */
  #applying: Promise<void> | null = null;

  constructor(dependencies: DeferredEntriesDependencies) {
    this.#deps = dependencies;
    this.#waiters = new Waiters(dependencies.clock);
  }

  /** Applies newly committed entries, now or with a later batch. */
  add(entries: readonly Entry[]): void {
    // A busy state machine already forms batches, and requests must not wait for its backlog.
    const mayDefer = this.#mayDefer && !this.#deps.state.isApplying;
    if ((mayDefer || this.#entries.length > 0) && entries.every(isKeyOperation)) {
      for (const entry of entries) {
        this.#entries.push(entry);
        this.#bytes += entry.data.length;
      }
      if (!mayDefer || this.#bytes >= MAX_DEFERRED_BYTES) this.release();
    } else {
      // Two batches, so that the deferred entries do not wait for a slow one, such as a large revocation.
      this.release();
      this.#apply(entries);
    }
  }

  /**
   * Call before a request uses the state.
   * @returns a promise that the request must wait for, or null if no deferred entry is missing from the state
   */
  beforeRequest(): Promise<void> | null {
    this.#inUseUntilMs = this.#deps.clock.nowMs() + IN_USE_MS;
    this.release();
    return this.#applying;
  }

  /** Call on every tick, and whenever the member may have stopped being an idle follower. */
  releaseIfDue(): void {
    if (this.#entries.length > 0 && !this.#mayDefer) this.release();
  }

  /** Starts applying the deferred entries. */
  release(): void {
    const last = this.#entries.at(-1);
    if (last === undefined) return;
    this.#bytes = 0;
    this.#apply(this.#entries.splice(0));
    const applying = this.#waiters
      .until(() => this.#deps.state.appliedIndex >= last.index, MAX_WAIT_MS)
      .then(() => {
        if (this.#applying === applying) this.#applying = null;
      });
    this.#applying = applying;
  }

  entriesApplied(): void {
    this.#waiters.changed();
  }

  get #mayDefer(): boolean {
    const nowMs = this.#deps.clock.nowMs();
    return nowMs < this.#nextBatchMs && nowMs >= this.#inUseUntilMs && this.#deps.isIdleFollower();
  }

  #apply(entries: readonly Entry[]): void {
    this.#nextBatchMs = this.#deps.clock.nowMs() + BATCH_INTERVAL_MS;
    this.#deps.state.apply(entries);
  }
}

/** Other entries are never deferred, because users, alarms and the membership are checked before a request can wait. */
function isKeyOperation({ kind, data }: Entry): boolean {
  return kind !== EntryKind.Configuration && data.length > 0 && decodeUnlessKeyOperation(data) === null;
}
