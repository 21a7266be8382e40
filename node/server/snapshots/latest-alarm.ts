/**
 * The CORRUPT alarm as of the end of the leader's log. After a crash, the applied state may lack an alarm or its disarm.
 * A snapshot cannot wait for them to be reapplied, because the leader may need its receiver to commit anything.
 */

import type { Clock } from '../../../platform/runtime/clock.ts';
import type { MemberId, RaftCore } from '../../raft/types.ts';
import { decodeUnlessKeyOperation } from '../../store/codec/index.ts';
import type { AppliedState } from '../state/applied-state.ts';

const PAGE_BYTES = 1 << 20;

export class LatestAlarm {
  readonly #raft: RaftCore;
  readonly #state: AppliedState;
  readonly #clock: Clock;
  #scannedTerm = 0;
  #scannedIndex = 0;
  readonly #lastMarks = new Map<MemberId, { readonly index: number; readonly isCorrupt: boolean }>();

  constructor(raft: RaftCore, state: AppliedState, clock: Clock) {
    this.#raft = raft;
    this.#state = state;
    this.#clock = clock;
  }

  /** Whether the alarm names one of these members. Later entries may be ignored, so that load cannot prolong the scan. */
  async names(ids: readonly MemberId[]): Promise<boolean> {
    const { lastIndex } = this.#raft.status();
    while (this.#scanPage() && this.#scannedIndex < lastIndex) {
      await new Promise<void>((resolve) => this.#clock.soon(resolve));
    }
    return ids.some((id) => this.#isMarked(id));
  }

  #isMarked(id: MemberId): boolean {
    const mark = this.#lastMarks.get(id);
    if (mark !== undefined && mark.index > this.#state.appliedIndex) return mark.isCorrupt;
    return this.#state.store?.corrupt.includes(id) ?? false;
  }

  /** Returns false if no entry was left. */
  #scanPage(): boolean {
    // Another leader may have replaced the scanned entries.
    if (this.#scannedTerm !== this.#raft.term) {
      this.#scannedTerm = this.#raft.term;
      this.#scannedIndex = 0;
      this.#lastMarks.clear();
    }
    const entries = this.#raft.entriesFrom(Math.max(this.#scannedIndex, this.#state.appliedIndex) + 1, PAGE_BYTES);
    for (const { index, data } of entries) {
      const command = data.length === 0 ? null : decodeUnlessKeyOperation(data);
      if (command?.kind === 'MarkCorrupt')
        for (const id of command.members) this.#lastMarks.set(id, { index, isCorrupt: command.isCorrupt });
      this.#scannedIndex = index;
    }
    return entries.length > 0;
  }
}
