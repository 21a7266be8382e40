/** Applies the rules of resolve-fork.ts to a running member's handshakes, and stops the member if its side loses. */

import type { Clock } from '../../../platform/runtime/clock.ts';
import type { Ancestry, DataDirectory, Identity } from '../../data-directory/types.ts';
import type { MemberId, RaftCore } from '../../raft/types.ts';
import type { Membership } from '../../store/types.ts';
import type {
  Claim,
  Expected,
  ForkHandler,
  Hello,
  Network,
  QuorumStatus,
  RefusedHandshake,
} from '../../transport/types.ts';
import type { MemberOptions } from '../api/options.ts';
import { quorumOf } from '../membership/membership-guard.ts';
import { recordedAncestry } from './ancestry.ts';
import { type Called, resolveFork } from './resolve-fork.ts';

/** Thrown when another cluster continues this member's cluster. The message says what to do. */
export class Superseded extends Error {}

export type ForkGuardDependencies = {
  readonly self: MemberId;
  readonly directory: DataDirectory;
  readonly network: Network;
  readonly raft: RaftCore;
  readonly clock: Clock;
  readonly options: MemberOptions;
  readonly membership: () => Membership | null;
  readonly fatal: (error: Superseded) => void;
};

/** A survivor listens longer than a new member, because it would stop a healthy cluster that it had not noticed. */
const SURVIVOR_LISTEN_FACTOR = 5;

export class ForkGuard implements ForkHandler {
  readonly #deps: ForkGuardDependencies;
  readonly #origin: Called['origin'];
  #isListening: boolean;
  #verdict: Superseded | null = null;
  #nextProbeMs = Number.NEGATIVE_INFINITY;

  constructor(dependencies: ForkGuardDependencies) {
    const { identity, restored } = dependencies.directory;
    this.#deps = dependencies;
    this.#origin = originOf(identity);
    // A member that is alone votes for itself before it serves.
    this.#isListening = this.#origin.kind !== 'Other' && this.#isAlone && restored.hardState.vote === 0;
  }

  /**
   * Before a new single-member cluster first serves, gives a cluster that still lists this member time to dial it.
   *
   * @returns why this member must not serve, or null
   */
  async listen(): Promise<Superseded | null> {
    const { clock, options } = this.#deps;
    const listenMs = options.forks.listenMs * (this.#origin.kind === 'Recovery' ? SURVIVOR_LISTEN_FACTOR : 1);
    const untilMs = clock.nowMs() + listenMs;
    while (this.#isListening && this.#verdict === null && clock.nowMs() < untilMs) {
      this.tick();
      await new Promise<void>((resolve) => void clock.after(options.timing.tickMs, resolve));
    }
    this.#isListening = false;
    return this.#verdict;
  }

  /** Looks for a second survivor of the same cluster. Neither lists the other, so they would never meet otherwise. */
  tick(): void {
    const { clock, options, membership } = this.#deps;
    if (this.#origin.kind !== 'Recovery' || !this.#isAlone || clock.nowMs() < this.#nextProbeMs) return;
    this.#nextProbeMs = clock.nowMs() + options.timing.electionTimeoutMs;
    const { ancestry } = this.#origin;
    if (ancestry.isInPlace && membership()?.members[0]?.peerAddress === options.peerAddress) this.#probe(ancestry);
  }

  claimOn(peer: MemberId): Claim | undefined {
    const membership = this.#deps.membership();
    const listed = membership?.members.find(({ id }) => id === peer);
    if (membership === null || listed === undefined) return undefined;
    return {
      kind: 'Member',
      listedName: listed.name,
      listedAddress: listed.peerAddress,
      standing: this.#standingIn(membership),
      tokenHash: this.#deps.options.forks.tokenHash,
    };
  }

  supersedes({ clusterId, peerAddress: callerAddress }: Hello, { incarnation, etcdId, claim }: Expected): boolean {
    if (claim === undefined || this.#verdict !== null) return false;
    const { name, peerAddress, forks } = this.#deps.options;
    const called: Called = {
      name,
      peerAddress,
      incarnation: this.#deps.directory.identity.incarnation,
      tokenHash: forks.tokenHash,
      origin: this.#origin,
      stage: this.#stage,
    };
    const resolution = resolveFork(called, {
      clusterId,
      expectedIncarnation: incarnation,
      expectedEtcdId: etcdId,
      claim,
    });
    if (resolution === 'CalledStops') {
      this.#stop(
        `this member started a new cluster, but cluster ${clusterId} is running at ${callerAddress} and still ` +
          `lists '${name}' at ${peerAddress} as its member`,
      );
    }
    return resolution === 'CallerStops';
  }

  /** Called when the member that this member dialed at `address` has refused it. */
  refused(address: string, { supersededBy }: RefusedHandshake): void {
    if (supersededBy === undefined) return;
    this.#stop(`a quorum recovery at ${address} has replaced this member's cluster with cluster ${supersededBy}`);
  }

  get #isAlone(): boolean {
    return this.#deps.membership()?.members.length === 1;
  }

  get #stage(): Called['stage'] {
    if (this.#isListening) return 'Listening';
    return this.#isAlone ? 'Alone' : 'Grown';
  }

  /** Counts connections, because a healthy cluster has no leader for a moment after it loses the called member. */
  #standingIn({ voters }: Membership): QuorumStatus {
    const { self, network, raft } = this.#deps;
    const reachable = [self, ...network.peers().flatMap(({ id, isConnected }) => (isConnected ? [id] : []))];
    if (voters.filter((id) => reachable.includes(id)).length < quorumOf(voters.length)) return 'Minority';
    return raft.role === 'Leader' && raft.status().hasCommittedInTerm ? 'Leader' : 'Quorum';
  }

  #probe({ formerPeers, clusterIds, rank }: Ancestry): void {
    for (const { id, peerAddress: address, incarnation } of formerPeers) {
      const claim: Claim = { kind: 'Survivor', listedAddress: address, ancestorIds: clusterIds, rank };
      this.#deps.network.probe({ id, address, incarnation, claim }, (refusal) => this.refused(address, refusal));
    }
  }

  #stop(why: string): void {
    if (this.#verdict !== null) return;
    this.#verdict = new Superseded(
      `${why}. This member has stopped and kept its data, so that only one cluster accepts writes. To rejoin, ` +
        'remove it from that cluster if it is listed, empty its data directory, and add it again',
    );
    if (!this.#isListening) this.#deps.fatal(this.#verdict);
  }
}

function originOf({ grant }: Identity): Called['origin'] {
  const ancestry = recordedAncestry(grant);
  if (ancestry !== undefined) return { kind: 'Recovery', ancestry };
  if (grant.kind !== 'Founder' || grant.record.founders.length > 1) return { kind: 'Other' };
  return { kind: grant.record.snapshotPath === null ? 'Empty' : 'Snapshot' };
}
