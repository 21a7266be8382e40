/**
 * Handles the calls that only the leader can serve (peers/member-calls.ts), from this member or from others:
 * keep-alives, the remaining TTL of a lease, membership changes and leadership transfers.
 */

import { isMarkedLease } from '../../../client/api/marked-leases.ts';
import type { Clock } from '../../../platform/runtime/clock.ts';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import { FORMAT } from '../../formats/data-formats.ts';
import { NO_MEMBER } from '../../raft/types.ts';
import { refuseIfOutdated } from '../../store/cluster/index.ts';
import type { Store } from '../../store/store.ts';
import type { LeaseId, Membership, MembershipChange, Proposer } from '../../store/types.ts';
import type { Observer } from '../api/observer.ts';
import { RENEWAL_DEPENDENCY } from '../api/operations.ts';
import { assertAvailable } from '../errors/assert-available.ts';
import { assertSupportedByAll } from '../errors/format-guard.ts';
import { leaseNotFound, refusalOf } from '../errors/store-errors.ts';
import type { LeaderDuties } from '../leader/leader-duties.ts';
import { mostUpToDateVoter } from '../leader/transfer-target.ts';
import { peersOf } from '../lifecycle/status.ts';
import { rejectionOf } from '../membership/membership-guard.ts';
import type { LeaderCallHandlers } from '../peers/calls.ts';
import type { CallBody, CallResult } from '../peers/member-calls.ts';
import type { Replica } from '../replica/replica.ts';
import type { Waiters } from '../state/waiters.ts';

export type LeaderCallsDependencies = {
  /** @throws RequestError while this member is not serving */
  readonly serving: () => Replica;
  readonly waiters: Waiters;
  readonly clock: Clock;
  readonly observer: Observer;
  readonly electionTimeoutMs: number;
  readonly uptimeSeconds: () => number;
};

/** A leader's components, obtained after a quorum confirmed its leadership. */
type Confirmed = { readonly store: Store; readonly duties: LeaderDuties };

/** A leader without a quorum must fail a call soon, but one that is applying a slow entry must not. */
const APPLY_GRACE_MS = 10_000;

export class LeaderCalls {
  readonly #deps: LeaderCallsDependencies;
  readonly handlers: LeaderCallHandlers = {
    keepAlive: ({ lease, proposer }) => this.keepAlive(BigInt(lease), proposer),
    keepAlives: ({ leases, proposer }) => this.#renew(leases.map(BigInt), proposer),
    leaseRemaining: (body) => this.#leaseRemaining(body),
    changeMembership: (body) => this.#changeMembership(body),
    transferLeader: (body) => this.#transferLeader(body),
    raiseFormat: (body) => this.#raiseFormat(body),
    leaderView: () => this.#leaderView(),
    membersWithoutSpace: async () => this.#deps.serving().space.membersWithoutSpace(),
  };

  constructor(dependencies: LeaderCallsDependencies) {
    this.#deps = dependencies;
  }

  async keepAlive(id: LeaseId, proposer: Proposer): Promise<{ readonly ttlSeconds: number }> {
    const [ttlSeconds = null] = await this.#renew([id], proposer);
    if (ttlSeconds === null) throw leaseNotFound(id);
    return { ttlSeconds };
  }

  /** A keep-alive that arrives in time keeps its lease, however long the response takes. */
  async #renew(ids: readonly LeaseId[], proposer: Proposer): Promise<(number | null)[]> {
    const replica = this.#deps.serving();
    const { auth } = replica.state.servingStore();
    // The calling member may have applied a change to users that this leader has not.
    const isAhead = proposer.kind === 'User' && proposer.authRevision > auth.revision;
    const mayHold = isAhead || refuseIfOutdated(auth, proposer) === null;
    const release = mayHold ? replica.leadership.duties?.leases.hold(ids) : undefined;
    try {
      const confirmed = await this.#confirmForRenewal(replica, ids);
      return await Promise.all(ids.map((id) => renew(confirmed, id, proposer)));
    } finally {
      release?.();
    }
  }

  /** Like `#confirmed`, but waits for a slow entry only if an unapplied entry concerns these leases. */
  async #confirmForRenewal({ reads, leadership, state }: Replica, ids: readonly LeaseId[]): Promise<Confirmed> {
    const { duties, renewalConflicts } = leadership;
    if (duties === null) return this.#confirmed();
    const isApplied = await reads.barrierUnlessSlow({ timeoutMs: this.#deps.electionTimeoutMs, mayForward: false });
    // An unapplied increment may grant a marked lease, and `renewalConflicts` does not decode key operations.
    const mayBeGranted = (id: LeaseId): boolean => isMarkedLease(id) && state.servingStore().lease(id) === null;
    const isCurrent =
      leadership.duties === duties && (isApplied || !(renewalConflicts.existFor(ids) || ids.some(mayBeGranted)));
    return isCurrent ? { store: state.servingStore(), duties } : this.#confirmed();
  }

  async #leaseRemaining({ lease }: CallBody<'leaseRemaining'>): Promise<CallResult<'leaseRemaining'>> {
    const id = BigInt(lease);
    const { store, duties } = await this.#confirmed();
    if (store.lease(id) === null) throw leaseNotFound(id);
    return { remainingMs: duties.leases.remainingMs(id) };
  }

  /**
   * Returns the store and duties once a quorum has confirmed this leader and it has applied all entries of earlier
   * terms. Only such a leader may report on leases.
   */
  async #confirmed(): Promise<Confirmed> {
    const { serving, waiters, electionTimeoutMs } = this.#deps;
    const replica = serving();
    await replica.reads.barrier({ timeoutMs: electionTimeoutMs, mayForward: false }, APPLY_GRACE_MS);
    if (replica.leadership.duties === null) {
      await waiters.until(() => replica.leadership.duties !== null || !replica.leader.isSelf, electionTimeoutMs);
    }
    const { duties } = replica.leadership;
    if (duties === null) throw replica.leader.notLeader();
    return { store: replica.state.servingStore(), duties };
  }

  async #leaderView(): Promise<CallResult<'leaderView'>> {
    // A deposed leader would report healthy members as silent.
    await this.#confirmed();
    const replica = this.#deps.serving();
    const peers = peersOf(replica, replica.raft.status());
    return {
      memberId: replica.id,
      uptimeSeconds: this.#deps.uptimeSeconds(),
      peers: peers.map(({ id, lastContactMs, roundTripMs }) => ({ id, lastContactMs, roundTripMs })),
    };
  }

  async #transferLeader(body: CallBody<'transferLeader'>): Promise<CallResult<'transferLeader'>> {
    const replica = this.#deps.serving();
    if (!replica.leader.isSelf) throw replica.leader.notLeader();
    assertCurrent(replica.state.servingStore(), body.proposer);
    const to = body.to ?? mostUpToDateVoter(replica.raft.status(), replica.peers.states());
    if (to === replica.id) return to;
    const hasStarted = to !== NO_MEMBER && (await replica.leadership.transfer(to));
    if (!hasStarted && !replica.leader.isSelf) throw replica.leader.notLeader();
    if (!hasStarted) {
      const why = body.to === null ? 'no other voter is reachable' : `member ${to} is not a reachable voter`;
      throw new RequestError('transfer_failed', `leadership stays with member ${replica.id}: ${why}`);
    }
    const { term } = replica.leader;
    await this.#deps.waiters.until(
      () =>
        replica.leader.isSelf
          ? replica.raft.status().transferee === NO_MEMBER
          : replica.leader.isKnown && replica.leader.term > term,
      body.timeoutMs,
    );
    if (replica.leader.isKnown && !replica.leader.isSelf) return replica.leader.id;
    throw new RequestError('transfer_failed', `member ${to} did not become leader in time`);
  }

  async #raiseFormat({ format, timeoutMs, proposer }: CallBody<'raiseFormat'>): Promise<null> {
    const { store } = await this.#confirmed();
    if (store.format >= format) return null;
    const replica = this.#deps.serving();
    if (format > FORMAT)
      assertSupportedByAll(format, replica.peers.commonFormat(replica.state.membership as Membership));
    const options = { timeoutMs, mayForward: false, proposer };
    const result = await replica.writes.submit({ kind: 'RaiseFormat', format }, options);
    if (result.kind === 'Failed') throw refusalOf(result);
    this.#deps.observer.log('info', 'data_format_raised', { format, cause: 'a request requires it' });
    return null;
  }

  async #changeMembership(body: CallBody<'changeMembership'>): Promise<CallResult<'changeMembership'>> {
    const { change, timeoutMs, proposer } = body;
    const replica = this.#deps.serving();
    const deadlineMs = this.#deps.clock.nowMs() + timeoutMs;
    const leftMs = (): number => deadlineMs - this.#deps.clock.nowMs();
    // A new leader may not have committed the entries of earlier terms yet.
    await this.#deps.waiters.until(() => !replica.leader.isSelf || replica.raft.status().hasCommittedInTerm, leftMs());
    if (!replica.leader.isSelf) throw replica.leader.notLeader();
    const membership = replica.state.membership as Membership;
    const rejection = rejectionOf(change, membership, replica.raft.status());
    if (rejection !== null) throw new RequestError(rejection.code, rejection.message);
    const to = leavesOut(change, membership, replica.id) ? successorFor(change, replica) : NO_MEMBER;
    // Transfer leadership first. If the leader simply removed itself, the others would have to wait for an election
    // timeout. A change that replaces all voters has no successor yet, so this member then proposes the change itself.
    if (to !== NO_MEMBER) {
      const successor = await this.#transferLeader({ to, timeoutMs: leftMs(), proposer });
      this.#deps.observer.log('info', 'leader_transferred_before_removal', { to: successor });
      return replica.leader.ask('changeMembership', { ...body, timeoutMs: leftMs() }, { timeoutMs: leftMs() });
    }
    const expectedConfigIndex = body.expectedConfigIndex ?? membership.configIndex;
    const result = await replica.writes.submitConfiguration(
      { kind: 'ChangeMembership', expectedConfigIndex, change },
      { timeoutMs: leftMs(), proposer },
    );
    if (result.kind === 'Failed') throw refusalOf(result);
    if (result.kind !== 'Membership') throw new Error(`unexpected result ${result.kind} for a membership change`);
    // Respond only after the joint configuration is left, because the caller's next change needs the final config
    // index.
    await this.#deps.waiters.until(() => replica.state.membership?.leaving === null, leftMs());
    return {
      id: result.id,
      configIndex: Math.max(result.membership.configIndex, replica.state.membership?.configIndex ?? 0),
    };
  }
}

/** Renews a lease and returns its TTL in seconds, or null if it is gone or expiring. */
async function renew({ store, duties }: Confirmed, id: LeaseId, proposer: Proposer): Promise<number | null> {
  assertCurrent(store, proposer);
  assertAvailable(store, RENEWAL_DEPENDENCY);
  const lease = store.lease(id);
  return lease !== null && (await duties.leases.renew(lease)) ? lease.ttlSeconds : null;
}

/** Checks the proposer of a call that takes effect without a log entry. */
function assertCurrent({ auth }: Store, proposer: Proposer): void {
  const refusal = refuseIfOutdated(auth, proposer);
  if (refusal !== null) throw refusalOf(refusal);
}

function leavesOut(change: MembershipChange, membership: Membership, id: number): boolean {
  if (change.kind === 'Remove') return change.id === id;
  return change.kind === 'ReplaceVoters' && membership.voters.includes(id) && !change.voters.includes(id);
}

/**
 * The best successor among the voters that remain after the change, or `NO_MEMBER`. A voter that the change removes
 * would have to transfer leadership again.
 */
function successorFor(change: MembershipChange, replica: Replica): number {
  const remains = (id: number): boolean => change.kind !== 'ReplaceVoters' || change.voters.includes(id);
  return mostUpToDateVoter(replica.raft.status(), replica.peers.states(), remains);
}
