/**
 * Finds the committed but unapplied entries that can change the outcome of a keep-alive. A faster member may already have
 * acknowledged them, so the keep-alive must wait for them. It need not wait for any other entry.
 */
import type { RaftCore } from '../../raft/types.ts';
import { decodeUnlessKeyOperation } from '../../store/codec/index.ts';
import type { Command, LeaseId } from '../../store/types.ts';

const PAGE_BYTES = 1 << 20;

export class RenewalConflicts {
  readonly #raft: RaftCore;
  #scannedIndex = 0;
  /** The last entry that affects all leases. */
  #globalIndex = 0;
  /** The last entry that grants or revokes each lease, in log order. */
  readonly #indexByLease = new Map<LeaseId, number>();

  constructor(raft: RaftCore) {
    this.#raft = raft;
  }

  existFor(leases: readonly LeaseId[]): boolean {
    const { applied, commit } = this.#raft.status();
    for (const [id, index] of this.#indexByLease) {
      if (index > applied) break;
      this.#indexByLease.delete(id);
    }
    this.#scannedIndex = Math.max(this.#scannedIndex, applied);
    while (this.#scannedIndex < commit) {
      for (const { index, data } of this.#raft.entriesFrom(this.#scannedIndex + 1, PAGE_BYTES)) {
        const command = data.length === 0 ? null : decodeUnlessKeyOperation(data);
        if (command !== null) this.#record(command, index);
        this.#scannedIndex = index;
        if (index === commit) break;
      }
    }
    return this.#globalIndex > applied || leases.some((id) => this.#indexByLease.has(id));
  }

  #record(command: Command, index: number): void {
    switch (command.kind) {
      case 'LeaseGrant':
      case 'LeaseRevoke':
        this.#indexByLease.delete(command.id);
        this.#indexByLease.set(command.id, index);
        return;
      case 'ChangeAuth':
      case 'Follow':
      case 'Replicate':
        this.#globalIndex = index;
        return;
      default:
      // An unapplied expiry is this leader's own, so its lease clock already refuses the renewal.
    }
  }
}
