/** A small model of etcd's Raft. It produces lagging and conflicting logs, late commit indexes and membership changes. */

import type { LogPosition } from '../../../node/data-directory/types.ts';
import { comparePositions } from '../../../node/migration/etcd-directory/position.ts';
import type { Random } from '../random.ts';

/** Entries are compared by identity. `voters` is the configuration after the entry. */
export type Entry = { readonly term: number; readonly voters: readonly string[] };

export class EtcdMember {
  readonly id: string;
  log: Entry[];
  term = 1;
  commitIndex = 1;
  /** etcd syncs its commit index only together with entries. */
  syncedCommitIndex = 1;
  role: 'Stopped' | 'Follower' | 'Leader' = 'Follower';

  constructor(id: string, first: Entry) {
    this.id = id;
    this.log = [first];
  }

  get position(): LogPosition {
    return { term: this.log.at(-1)!.term, index: this.log.length };
  }

  /** The first set is the one in effect. */
  get voterSets(): (readonly string[])[] {
    return [...new Set(this.log.slice(this.commitIndex - 1).map(({ voters }) => voters))];
  }

  kill(): void {
    this.role = 'Stopped';
    this.commitIndex = this.syncedCommitIndex;
  }
}

export class EtcdModel {
  readonly members: readonly EtcdMember[];
  acknowledged: readonly Entry[] = [];
  readonly #random: Random;

  constructor(random: Random) {
    this.#random = random;
    const ids = ['a', 'b', 'c', 'd', 'e'].slice(0, random.pick([1, 2, 3, 3, 3, 4, 5]));
    const first = { term: 1, voters: random.chance(0.5) ? ids : ids.slice(0, random.integer(1, ids.length)) };
    this.members = ids.map((id) => new EtcdMember(id, first));
  }

  step(): void {
    const random = this.#random;
    const member = random.pick(this.members);
    if (member.role === 'Stopped') return;
    const reached = this.members.filter(
      (other) => other === member || (other.role !== 'Stopped' && random.chance(0.6)),
    );
    if (member.role === 'Follower') {
      if (random.chance(0.2)) campaign(member, reached);
    } else if (random.chance(0.5)) this.#propose(member);
    else this.#replicate(member, reached);
  }

  #propose(leader: EtcdMember): void {
    const { voters } = leader.log.at(-1)!;
    const { id } = this.#random.pick(this.members);
    const mayChange = leader.commitIndex === leader.log.length && this.#random.chance(0.4);
    const changed = voters.includes(id) ? voters.filter((voter) => voter !== id) : [...voters, id];
    append(leader, mayChange && changed.length > 0 ? changed : voters);
  }

  #replicate(leader: EtcdMember, reached: readonly EtcdMember[]): void {
    const accepting = reached.filter(({ term }) => term <= leader.term);
    for (const follower of accepting.filter((member) => member !== leader)) {
      follower.role = 'Follower';
      follower.term = leader.term;
      follower.log = [...leader.log];
      follower.commitIndex = Math.max(follower.commitIndex, leader.commitIndex);
      follower.syncedCommitIndex = follower.commitIndex;
    }
    if (!isMajority(leader, accepting)) return;
    leader.commitIndex = leader.log.length;
    if (leader.log.length > this.acknowledged.length) this.acknowledged = [...leader.log];
    if (!leader.voterSets[0]!.includes(leader.id)) leader.role = 'Follower';
  }
}

function campaign(candidate: EtcdMember, reached: readonly EtcdMember[]): void {
  const granting = reached.filter(({ position }) => comparePositions(position, candidate.position) <= 0);
  if (!candidate.voterSets[0]!.includes(candidate.id) || !isMajority(candidate, granting)) return;
  const term = Math.max(...granting.map((member) => member.term)) + 1;
  for (const member of granting) {
    member.term = term;
    member.role = member === candidate ? 'Leader' : 'Follower';
  }
  append(candidate, candidate.log.at(-1)!.voters);
}

function append(leader: EtcdMember, voters: readonly string[]): void {
  leader.log.push({ term: leader.term, voters });
  leader.syncedCommitIndex = leader.commitIndex;
}

function isMajority({ voterSets: [voters = []] }: EtcdMember, members: readonly EtcdMember[]): boolean {
  return 2 * members.filter(({ id }) => voters.includes(id)).length > voters.length;
}
