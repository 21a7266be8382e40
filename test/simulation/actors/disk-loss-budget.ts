/**
 * Decides which disks may be lost without losing the cluster. Faults stay within this budget, because a simulator that
 * destroys a quorum finds only failures that it caused itself (see TigerBeetle's fault atlas).
 */
import type { Cluster } from '../cluster.ts';
import type { Machine } from '../machine/machine.ts';

export class DiskLossBudget {
  /** Whether a membership change is in progress or has an unknown outcome. */
  isChanging = false;
  /** Whether the quorum is already lost, so that no more disks may be lost. */
  isQuorumLost = false;
  readonly #cluster: Cluster;
  /** IDs of members whose disk is wiped or damaged. */
  readonly #lost = new Set<number>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  isLost(memberId: number): boolean {
    return this.#lost.has(memberId);
  }

  lose(memberId: number): void {
    this.#lost.add(memberId);
  }

  /** Resets the losses when a new single-member cluster starts. */
  forget(): void {
    this.#lost.clear();
    this.isChanging = false;
    this.isQuorumLost = false;
  }

  /** Whether this machine's disk may be permanently lost now. */
  mayLose(machine: Machine): boolean {
    const id = machine.lastMemberId;
    const membership = this.#cluster.newestMembership();
    if (this.isQuorumLost || machine.isLeftOver) return false;
    if (this.isChanging || membership === null || membership.leaving !== null || id === null) return false;
    if (machine.member?.phase.state !== 'Member') return false;
    const { voters } = membership;
    if (!voters.includes(id)) return true;
    return voters.length >= 3 && !voters.some((voter) => this.#lost.has(voter));
  }
}
