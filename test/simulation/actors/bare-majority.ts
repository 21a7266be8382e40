/**
 * A disaster scenario: all machines lose power during a membership change, and only a bare majority restarts. That
 * majority must elect a leader and make progress alone, because the removed members and any minority may be gone
 * permanently.
 */

import { EntryKind } from '../../../node/raft/types.ts';
import { membershipAfter } from '../../../node/server/membership/pending-membership.ts';
import { BY_MEMBER } from '../../../node/store/cluster/auth/proposer.ts';
import { configurationOf } from '../../../node/store/cluster/membership.ts';
import type { Membership, MembershipChange } from '../../../node/store/types.ts';
import { isQuorum } from '../checkers/invariants.ts';
import type { Cluster } from '../cluster.ts';
import type { Machine } from '../machine/machine.ts';
import type { Random } from '../random.ts';
import { call, sleep } from './calls.ts';
import type { DiskLossBudget } from './disk-loss-budget.ts';
import { Client } from './workload.ts';

const TIMEOUT_MS = 3_000;
/** Slightly more than the usual duration of a membership change. */
const CHANGE_MS = 30;
/** The time allowed for a change with slow disks and links. */
const MAX_WAIT_MS = 1_000;

export class BareMajority {
  /** Whether the restarted members have acknowledged a write. */
  hasGoneOn = false;
  readonly #cluster: Cluster;
  readonly #losses: DiskLossBudget;
  readonly #random: Random;

  constructor(cluster: Cluster, losses: DiskLossBudget) {
    this.#cluster = cluster;
    this.#losses = losses;
    this.#random = cluster.random.fork('bare majority');
  }

  /** Starts the scenario. Returns false if too few intact disks remain to form a majority. */
  begin(): boolean {
    const { world, machines, network } = this.#cluster;
    this.#losses.isQuorumLost = true; // suspends repairs
    this.#change();
    const before = this.#inUse();
    // Power fails either at a random step of the change, or as soon as a leader uses the new membership and may have
    // responded.
    const forMs = this.#random.chance(0.5) ? this.#random.between(0, CHANGE_MS) : MAX_WAIT_MS;
    this.#cluster.run(world.nowMs + forMs, () => forMs === MAX_WAIT_MS && this.#inUse() !== before);
    const inUse = this.#inUse();
    const leaders = machines.filter(({ member }) => member?.replica?.leader.isSelf);
    network.onSent = () => {};
    network.unblockAll();
    for (const machine of machines) {
      machine.losePower();
      machine.mayRun = false;
    }
    const back = inUse === null ? null : this.#chooseBack(this.#possible(inUse), leaders);
    if (back === null) {
      this.end();
      return false;
    }
    world.trace.add(`only ${back.map(({ name }) => name)} restart`);
    world.count('bare majorities');
    for (const machine of back) {
      machine.mayRun = true;
      machine.start();
    }
    void this.#resume();
    return true;
  }

  /** Ends the scenario: the other machines may restart. */
  end(): void {
    this.#losses.isQuorumLost = false;
    for (const machine of this.#cluster.machines) machine.mayRun = true;
  }

  #change(): void {
    const { machines, world } = this.#cluster;
    const leader = machines.find(({ member }) => member?.replica?.leader.isSelf);
    const membership = leader?.member?.replica?.state.membership ?? null;
    if (leader === undefined || membership === null) return;
    // Remove a voter with a lost disk first. The leader may still consider it active and let the quorum depend on it.
    const lostFirst = (a: number, b: number): number => Number(this.#losses.isLost(b)) - Number(this.#losses.isLost(a));
    const ids = this.#random.shuffled(membership.voters).toSorted(lostFirst);
    const remaining = ids.slice(Math.min(2, ids.length - 1)).sort((a, b) => a - b);
    // Remove one member from an even number of voters, or two from an odd number, so that a majority of the remaining
    // voters was not a majority before.
    const isOneEnough = (ids.length % 2 === 0) === this.#random.chance(0.9);
    const change: MembershipChange = isOneEnough
      ? { kind: 'Remove', id: ids[0]! }
      : { kind: 'ReplaceVoters', voters: remaining };
    world.trace.add(`${leader.name} is asked for ${JSON.stringify(change)} before the power fails`);
    void call(world, leader, TIMEOUT_MS, (member) =>
      member.changeMembership(change, null, { timeoutMs: TIMEOUT_MS, proposer: BY_MEMBER }),
    );
    if (this.#random.chance(0.7)) this.#withholdCommitFromOthers(leader);
  }

  /** Prevents most members that accept the change from learning that it is committed. */
  #withholdCommitFromOthers({ member, address }: Machine): void {
    const { network } = this.#cluster;
    const { lastIndex } = member!.replica!.raft.status();
    network.onSent = (from, to, frame) => {
      if (to !== address || frame.kind !== 'Raft') return;
      const hasAgreed = frame.messages.some(
        (message) => message.kind === 'AppendResponse' && message.index > lastIndex && !message.rejected,
      );
      if (hasAgreed && this.#random.chance(0.8)) network.block(address, from);
    };
  }

  /**
   * The newest membership in use by a leader that has committed an entry in its term. Only such a leader serves
   * membership reads, and only then does every quorum include a member that knows of the change.
   */
  #inUse(): Membership | null {
    let newest: Membership | null = null;
    for (const { member } of this.#cluster.machines) {
      const replica = member?.replica;
      if (replica?.leader.isSelf !== true || replica.clusterId !== this.#cluster.clusterId) continue;
      if (!replica.raft.status().hasCommittedInTerm) continue;
      if ((replica.state.membership?.configIndex ?? 0) > (newest?.configIndex ?? 0)) newest = replica.state.membership;
    }
    return newest;
  }

  /** The memberships that can still result from the logs: a pending change may or may not complete. */
  #possible(inUse: Membership): readonly Membership[] {
    const possible = [inUse];
    for (const { mirror, clusterId } of this.#cluster.machines) {
      if (clusterId !== this.#cluster.clusterId) continue;
      for (const state of [mirror.state, ...(mirror.next === null ? [] : [mirror.next])]) {
        const known = state.configuration?.membership ?? inUse;
        let membership = known.configIndex > inUse.configIndex ? known : inUse;
        possible.push(membership);
        for (const { entry } of state.entries) {
          if (entry.kind !== EntryKind.Configuration || entry.index <= membership.configIndex) continue;
          membership = membershipAfter(membership, entry);
          possible.push(membership);
        }
      }
    }
    return [...possible, ...possible.map((membership) => ({ ...membership, leaving: null }))];
  }

  /** @param leaders the most up-to-date machines, which stay down if possible */
  #chooseBack(possible: readonly Membership[], leaders: readonly Machine[]): readonly Machine[] | null {
    const { machines, clusterId } = this.#cluster;
    const suffice = (chosen: readonly Machine[]): boolean => {
      const ids = new Set(chosen.map(({ lastMemberId }) => lastMemberId!));
      return possible.every((membership) => isQuorum(ids, configurationOf(membership)));
    };
    let back = machines.filter(
      (machine) =>
        machine.clusterId === clusterId &&
        machine.lastMemberId !== null &&
        !machine.isDamaged &&
        !machine.isLeftOver &&
        !this.#losses.isLost(machine.lastMemberId),
    );
    if (!suffice(back)) return null;
    for (const machine of [...leaders, ...this.#random.shuffled(back)]) {
      const others = back.filter((other) => other !== machine);
      if (suffice(others)) back = others;
    }
    return back;
  }

  async #resume(): Promise<void> {
    const { world } = this.#cluster;
    const client = new Client(this.#cluster, 'majority');
    while (!this.hasGoneOn) {
      for (const machine of this.#cluster.running()) this.hasGoneOn ||= await client.put(machine);
      await sleep(world, 20);
    }
  }
}
