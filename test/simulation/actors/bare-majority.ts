/**
 * An ordeal: in the middle of a change of membership the power fails everywhere, and only just a majority comes back.
 * It must elect a leader and go on, with nothing from the others: whom the change removes may be gone for good, and so
 * may a minority.
 */
import { EntryKind } from '../../../node/raft/types.ts';
import { membershipAfter } from '../../../node/server/pending-membership.ts';
import { configurationOf } from '../../../node/store/execute/membership.ts';
import type { Membership, MembershipChange } from '../../../node/store/types.ts';
import { isQuorum } from '../checkers/invariants.ts';
import type { Cluster } from '../cluster.ts';
import type { Machine } from '../machine/machine.ts';
import type { Random } from '../random.ts';
import { call, sleep } from './calls.ts';
import type { DiskLossBudget } from './disk-loss-budget.ts';
import { Client } from './workload.ts';

const TIMEOUT_MS = 3_000;
/** How long a change of membership takes, or a little longer. */
const CHANGE_MS = 30;
/** How long a change may take that meets slow disks and links. */
const MAX_WAIT_MS = 1_000;

export class BareMajority {
  /** Whether the members that came back have acknowledged a write. */
  hasGoneOn = false;
  readonly #cluster: Cluster;
  readonly #losses: DiskLossBudget;
  readonly #random: Random;

  constructor(cluster: Cluster, losses: DiskLossBudget) {
    this.#cluster = cluster;
    this.#losses = losses;
    this.#random = cluster.random.fork('bare majority');
  }

  /** Begins the ordeal. False when the disks that are whole are no majority to spare. */
  begin(): boolean {
    const { world, machines, network } = this.#cluster;
    this.#losses.isQuorumLost = true; // nobody repairs anything meanwhile
    this.#change();
    const before = this.#inUse();
    // The power fails either at any step of the change, or at the moment that a leader acts by it and may have
    // answered.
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
    world.trace.add(`only ${back.map(({ name }) => name)} come back`);
    world.count('bare majorities');
    for (const machine of back) {
      machine.mayRun = true;
      machine.start();
    }
    void this.#goOn();
    return true;
  }

  /** Ends the ordeal: the other machines were only away, and come back. */
  end(): void {
    this.#losses.isQuorumLost = false;
    for (const machine of this.#cluster.machines) machine.mayRun = true;
  }

  #change(): void {
    const { machines, world } = this.#cluster;
    const leader = machines.find(({ member }) => member?.replica?.leader.isSelf);
    const membership = leader?.member?.replica?.state.membership ?? null;
    if (leader === undefined || membership === null) return;
    // A voter whose disk is lost leaves first. The leader may have heard of it a moment ago, and would let the quorum depend on it.
    const lostFirst = (a: number, b: number): number => Number(this.#losses.isLost(b)) - Number(this.#losses.isLost(a));
    const ids = this.#random.shuffled(membership.voters).toSorted(lostFirst);
    const staying = ids.slice(Math.min(2, ids.length - 1)).sort((a, b) => a - b);
    // One member can leave an even number of voters, and two an odd number, so that a majority of those who stay was
    // none before.
    const isOneEnough = (ids.length % 2 === 0) === this.#random.chance(0.9);
    const change: MembershipChange = isOneEnough
      ? { kind: 'Remove', id: ids[0]! }
      : { kind: 'ReplaceVoters', voters: staying };
    world.trace.add(`${leader.name} is asked for ${JSON.stringify(change)} before the power fails`);
    void call(world, leader, TIMEOUT_MS, (member) => member.changeMembership(change, null, { timeoutMs: TIMEOUT_MS }));
    if (this.#random.chance(0.7)) this.#keepNewsFromOthers(leader);
  }

  /** Keeps most of the members that agree to the change from hearing that it is committed. */
  #keepNewsFromOthers({ member, address }: Machine): void {
    const { network } = this.#cluster;
    const { lastIndex } = member!.replica!.raftStatus();
    network.onSent = (from, to, frame) => {
      if (to !== address || frame.kind !== 'Raft') return;
      const hasAgreed = frame.messages.some(
        (message) => message.kind === 'AppendResponse' && message.index > lastIndex && !message.rejected,
      );
      if (hasAgreed && this.#random.chance(0.8)) network.block(address, from);
    };
  }

  /**
   * The newest membership that a leader acts by, once it has committed an entry in its term: only then does it answer whoever
   * asks for the membership, and only then has each quorum a member that knows of the change.
   */
  #inUse(): Membership | null {
    let newest: Membership | null = null;
    for (const { member } of this.#cluster.machines) {
      const replica = member?.replica;
      if (replica?.leader.isSelf !== true || replica.clusterId !== this.#cluster.clusterId) continue;
      if (!replica.raftStatus().hasCommittedInTerm) continue;
      if ((replica.state.membership?.configIndex ?? 0) > (newest?.configIndex ?? 0)) newest = replica.state.membership;
    }
    return newest;
  }

  /** The memberships that the logs may still lead to: a change that is on its way may be finished, or not. */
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

  /** @param leaders machines that know most, so they stay away if that can be */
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

  async #goOn(): Promise<void> {
    const { world } = this.#cluster;
    const client = new Client(this.#cluster, 'majority');
    while (!this.hasGoneOn) {
      for (const machine of this.#cluster.running()) this.hasGoneOn ||= await client.put(machine);
      await sleep(world, 20);
    }
  }
}
