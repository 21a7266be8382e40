/**
 * Moves a member between its states, from parked (not participating in a cluster) to serving and back. Transitions
 * depend on the data directory, on peers that refuse this member's connections, and on grants. A grant is an accepted
 * request to bootstrap, join or recover, which is stored as a record in the data directory.
 */

import type { ParkedReason } from '../../../client/api/status.ts';
import type { Clock } from '../../../platform/runtime/clock.ts';
import { Mutex } from '../../../platform/runtime/mutex.ts';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import { withoutSecrets } from '../../../platform/runtime/url-secrets.ts';
import type { Admission } from '../../admission/admission.ts';
import type { Scheduler } from '../../admission/scheduler.ts';
import { DataDamaged, GrantConflict, NewerFormat, SnapshotDamaged } from '../../data-directory/errors.ts';
import { clusterIdOf } from '../../data-directory/grants.ts';
import type {
  BootstrapRecord,
  DataDirectory,
  Identity,
  JoinRecord,
  Parking,
  RecoveryRecord,
} from '../../data-directory/types.ts';
import { EntriesLost, HistoryDiverged } from '../../raft/invariant.ts';
import { NO_MEMBER, type RaftEvent } from '../../raft/types.ts';
import { UnknownEntry } from '../../store/commands/index.ts';
import type { Network } from '../../transport/types.ts';
import type { Observer } from '../api/observer.ts';
import type { MemberOptions } from '../api/options.ts';
import type { MemberEvent } from '../api/types.ts';
import { FormatTooNew } from '../errors/format-guard.ts';
import { ancestryOf } from '../forks/ancestry.ts';
import { Superseded } from '../forks/fork-guard.ts';
import { acceptsHandover } from '../health/effects.ts';
import type { LeaderCallHandlers } from '../peers/calls.ts';
import { assertValidInitialMembers, assertValidPeerAddress } from '../peers/member-validation.ts';
import { RefusedByPeers } from '../peers/refused-by-peers.ts';
import { type Replica, startReplica } from '../replica/replica.ts';
import { type FetchSnapshot, SnapshotBootstrap } from '../snapshots/snapshot-bootstrap.ts';
import { DRAINING, listFaults } from './faults.ts';
import { type Phase, parked, parkedError } from './phase.ts';
import { assertMayRecover } from './recovery-checks.ts';

export type LifecycleDependencies = {
  readonly options: MemberOptions;
  /**
   * Fetches the snapshot that a bootstrap record names. Without this function, the record's path is read directly and
   * the snapshot is not verified.
   */
  readonly initialSnapshot?: FetchSnapshot;
  /** Opens the data directory in its current state. Called again after each grant. */
  readonly openDirectory: () => Promise<DataDirectory>;
  readonly createNetwork: () => Network;
  readonly clock: Clock;
  /** Returns uniform random numbers in [0, 1). */
  readonly random: () => number;
  readonly observer: Observer;
  /** Terminates the process, because the member can no longer keep its guarantees. */
  readonly onFatal: (error: unknown) => void;
};

/** Calls and events that the lifecycle delegates to its owner. */
export type LifecycleHooks = {
  readonly callHandlers: LeaderCallHandlers;
  readonly scheduler: Scheduler;
  readonly throttleForClients: Admission['throttleForClients'];
  readonly cacheCapacityBytes: () => number;
  /** The state has changed, so waiting calls must check their conditions again. */
  changed(): void;
};

export class Lifecycle {
  readonly #deps: LifecycleDependencies;
  readonly #hooks: LifecycleHooks;
  readonly #fromSnapshot: SnapshotBootstrap | null;
  readonly #refusedByPeers: RefusedByPeers;
  readonly #listeners = new Set<(event: MemberEvent) => void>();
  /** Serializes state transitions, so that a grant and a stop cannot interleave. */
  readonly #transitions = new Mutex();
  #phase: Phase = parked('Starting', 'loading the data directory');
  #directory: DataDirectory | null = null;
  /** The identity from a data directory that is otherwise unreadable. It is needed to replace the member. */
  #identity: Identity | null = null;

  constructor(dependencies: LifecycleDependencies, hooks: LifecycleHooks) {
    const { clock, options, initialSnapshot } = dependencies;
    this.#deps = dependencies;
    this.#hooks = hooks;
    this.#fromSnapshot =
      initialSnapshot === undefined
        ? null
        : new SnapshotBootstrap({
            fetch: initialSnapshot,
            initialize: (record, snapshotFile) => this.#initialize(record, snapshotFile),
            show: (message) => this.#showWaiting(message),
          });
    this.#refusedByPeers = new RefusedByPeers({
      clock,
      electionTimeoutMs: options.timing.electionTimeoutMs,
      exitsWhenRemoved: options.exitsWhenRemoved,
      isAlone: (forMs) => this.#isAlone(forMs),
      leave: (reason, message) => this.#leave(reason, message),
    });
  }

  get phase(): Phase {
    return this.#phase;
  }

  /** The running replica, or null while parked. */
  get replica(): Replica | null {
    return this.#phase.state === 'Parked' ? null : this.#phase.replica;
  }

  /** The data directory, or null until it has been opened. */
  get directory(): DataDirectory | null {
    return this.#directory;
  }

  /** This member's identity, if it could be read from the data directory. */
  get identity(): Identity | null {
    return this.#directory?.identity ?? this.#identity;
  }

  onEvent(listener: (event: MemberEvent) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /**
   * Opens the data directory and enters the state that it implies. Damaged or too new data parks the member. Any other
   * failure rejects.
   */
  async open(): Promise<void> {
    let directory: DataDirectory | null = null;
    try {
      directory = await this.#deps.openDirectory();
      this.#directory = directory;
      directory.onDamage((damage) => this.#fatal(damage));
      await this.#startFrom(directory);
    } catch (error) {
      if (error instanceof DataDamaged || error instanceof NewerFormat) this.#identity = error.identity;
      const cause = parkingCauseOf(error);
      if (cause !== null && directory !== null) await this.#parkDurably(directory, cause);
      else if (error instanceof DataDamaged) this.#become(parked('Damaged', error.message));
      else if (isTooNew(error)) this.#become(parked('NewerFormat', error.message));
      else throw error;
    }
  }

  async bootstrap(given: BootstrapRecord): Promise<BootstrapRecord> {
    assertValidInitialMembers(given.founders);
    const { snapshotPath: source } = given;
    if (source === null || this.#fromSnapshot === null) return this.#initialize(given, source);
    const { grant } = this.#grantable().identity;
    if (grant.kind === 'Founder') {
      const { snapshotSha256 } = grant.record;
      const shown = { ...given, snapshotPath: withoutSecrets(source) };
      return this.#initialize(snapshotSha256 === undefined ? shown : { snapshotSha256, ...shown }, null);
    }
    this.#expectNoData('bootstrap record');
    this.#initialMemberIn(given);
    return this.#fromSnapshot.take(given, source);
  }

  join(record: JoinRecord): Promise<void> {
    return this.#transitions.run(async () => {
      for (const { peerAddress } of record.peers) assertValidPeerAddress(peerAddress);
      const directory = this.#grantable();
      if (directory.identity.grant.kind !== 'Joiner') this.#expectNoData('join record');
      await this.#grant(() => directory.acceptJoin(record));
    });
  }

  recover(record: RecoveryRecord): Promise<void> {
    return this.#transitions.run(async () => {
      const directory = this.#grantable();
      const accepted = directory.identity.grant;
      if (accepted.kind === 'Survivor' && accepted.record.nonce === record.nonce) {
        if (accepted.record.clusterId === record.clusterId) return;
        throw new RequestError(
          'grant_conflict',
          `nonce ${record.nonce} was already used for cluster ${accepted.record.clusterId}`,
        );
      }
      const replica = assertMayRecover(this.replica, directory.identity, record);
      try {
        await replica.halt();
        const tail = replica.unappliedEntries();
        const { options, clock } = this.#deps;
        const ancestry = ancestryOf(directory.identity, replica.state.membership!, options.peerAddress, clock.wallMs());
        await this.#grant(() => directory.acceptRecovery({ ...record, ancestry }, replica.id, tail), true);
      } catch (error) {
        if (error instanceof DataDamaged) throw parkedError(parked('Damaged', error.message));
        // The replica is halted, and the disk may belong to the old or the new cluster. The next startup determines
        // which.
        this.#deps.onFatal(error);
        throw error;
      }
      if (this.#phase.state === 'Parked') throw parkedError(this.#phase);
    });
  }

  /** Transfers leadership, finishes accepted requests, notifies peers and closes, all within the stop timeout. */
  stop(): Promise<void> {
    this.#fromSnapshot?.stop();
    return this.#transitions.run(async () => {
      await this.replica?.stop(this.#deps.options.stopTimeoutMs);
      this.#become(parked('Stopped', 'the process is exiting'));
      await this.#directory?.close();
    });
  }

  async #startFrom(directory: DataDirectory): Promise<void> {
    const { identity } = directory;
    const membership = membershipOf(identity);
    if (identity.isRemoved)
      return this.#become(
        parked('Removed', 'this member was removed from its cluster: empty its data directory to join again'),
      );
    if (membership === null) {
      const { bootstrapAdvice } = this.#deps.options;
      const advice = bootstrapAdvice === undefined ? '' : `; ${bootstrapAdvice}`;
      return this.#become(parked('NoData', `no data: waiting to bootstrap or join a cluster${advice}`));
    }
    const parking = await directory.parking.read();
    if (parking?.clusterId === membership.clusterId) return this.#become(durablyParked(directory, parking));
    const { options, createNetwork, clock, random, observer } = this.#deps;
    const replica = await startReplica({
      ...membership,
      directory,
      network: createNetwork(),
      clock,
      random,
      options,
      observer,
      callHandlers: this.#hooks.callHandlers,
      scheduler: this.#hooks.scheduler,
      throttleForClients: this.#hooks.throttleForClients,
      cacheCapacityBytes: this.#hooks.cacheCapacityBytes,
      acceptsHandover: () =>
        acceptsHandover([...listFaults(this.#phase), ...(options.isDraining?.() ? [DRAINING] : [])]),
      events: {
        changed: () => this.#replicaChanged(),
        raft: (event) => this.#raftEvent(event),
        membershipChanged: (changed) => this.#emit({ kind: 'MembershipChanged', membership: changed }),
        refused: (refusal) => this.#refusedByPeers.refused(refusal),
        fatal: (error) => this.#fatal(error),
      },
    });
    this.#become({ state: replica.state.isMember ? 'Member' : 'Joining', replica });
  }

  #replicaChanged(): void {
    const phase = this.#phase;
    if (phase.state === 'Joining' && phase.replica.state.isMember) {
      this.#become({ state: 'Member', replica: phase.replica });
    }
    this.#hooks.changed();
  }

  #initialize(record: BootstrapRecord, snapshotFile: string | null): Promise<BootstrapRecord> {
    return this.#transitions.run(async () => {
      const directory = this.#grantable();
      if (directory.identity.grant.kind !== 'Founder') this.#expectNoData('bootstrap record');
      const { id } = this.#initialMemberIn(record);
      await this.#grant(() => directory.acceptBootstrap(record, id, snapshotFile));
      return record;
    });
  }

  /** This member's entry among the record's initial members. */
  #initialMemberIn(record: BootstrapRecord): BootstrapRecord['founders'][number] {
    const { incarnation } = this.#grantable().identity;
    const self = record.founders.find((initialMember) => initialMember.incarnation === incarnation);
    if (self !== undefined) return self;
    throw new RequestError(
      'grant_conflict',
      `the bootstrap record does not list this member's incarnation ${incarnation}`,
    );
  }

  /** Makes a record durable, and then reopens the data directory as after a restart. */
  async #grant(accept: () => Promise<void>, isReplacing = false): Promise<void> {
    const directory = this.#directory as DataDirectory;
    const wasParked = this.#phase.state === 'Parked';
    try {
      await accept();
    } catch (error) {
      if (error instanceof GrantConflict) throw new RequestError('grant_conflict', error.message);
      if (error instanceof SnapshotDamaged || error instanceof NewerFormat) {
        throw new RequestError('invalid_request', `the snapshot cannot be used: ${error.message}`);
      }
      throw error;
    }
    if (!wasParked && !isReplacing) return; // the same record was accepted before
    await directory.close();
    await this.open();
  }

  #grantable(): DataDirectory {
    const phase = this.#phase;
    if (phase.state === 'Parked' && phase.reason !== 'NoData') throw parkedError(phase);
    return this.#directory as DataDirectory;
  }

  #expectNoData(what: string): void {
    if (this.#phase.state === 'Parked' && this.#phase.reason === 'NoData') return;
    throw new RequestError(
      'grant_conflict',
      `this member already belongs to cluster ${this.replica?.clusterId} and cannot accept a ${what}`,
    );
  }

  /** Sets the status message of a member that is waiting to bootstrap or join. */
  #showWaiting(message: string): void {
    if (this.#phase.state === 'Parked' && this.#phase.reason === 'NoData') this.#become(parked('NoData', message));
  }

  #raftEvent(event: RaftEvent): void {
    if (event.kind === 'RoleChanged') {
      if (event.leader !== NO_MEMBER) this.#refusedByPeers.leaderKnown();
      this.#emit({ kind: 'RoleChanged', role: event.role, term: event.term, leader: event.leader });
    } else if (event.kind === 'ElectionStarted') {
      this.#emit({ kind: 'ElectionStarted', term: event.term, reason: event.reason });
    }
  }

  #isAlone(forMs: number): boolean {
    const { replica } = this;
    if (replica === null || replica.peers.states().some((peer) => peer.isConnected)) return false;
    return replica.leader.missingMs >= forMs;
  }

  #leave(reason: ParkedReason, message: string): void {
    const leave = async (): Promise<void> => {
      const { replica } = this;
      if (replica === null) return;
      await replica.halt();
      if (reason === 'Removed') await this.#directory?.markRemoved();
      this.#become(parked(reason, message));
    };
    this.#transitions.run(leave).catch((error: unknown) => this.#deps.onFatal(error));
  }

  #fatal(error: unknown): void {
    if (isTooNew(error)) return this.#leave('NewerFormat', error.message);
    const cause = parkingCauseOf(error);
    if (cause === null) return this.#deps.onFatal(error);
    const { replica, directory } = this;
    if (replica === null || directory === null) return;
    // Stop before waiting for another transition or for the disk. Halting fails if damage prevents the last flush.
    const halted = replica.halt().catch(() => {});
    const recorded = this.#parkDurably(directory, cause);
    void this.#transitions.run(() => Promise.all([halted, recorded]));
  }

  async #parkDurably(directory: DataDirectory, cause: ParkingCause): Promise<void> {
    this.#become(durablyParked(directory, cause));
    await directory.parking
      .write({ ...cause, clusterId: clusterIdOf(directory.identity.grant) })
      .catch((error: unknown) => this.#deps.observer.log('error', 'parking_not_saved', { error: String(error) }));
  }

  #become(phase: Phase): void {
    this.#phase = phase;
    const reason = phase.state === 'Parked' ? phase.reason : null;
    const isInOrder = reason === null || reason === 'NoData' || reason === 'Stopped';
    this.#deps.observer.log(isInOrder ? 'info' : 'warn', 'state_changed', {
      state: phase.state,
      ...(phase.state === 'Parked' ? { reason, message: phase.message } : { id: phase.replica.id }),
    });
    this.#emit({ kind: 'StateChanged', state: phase.state, reason });
    this.#hooks.changed();
  }

  #emit(event: MemberEvent): void {
    for (const listener of this.#listeners) listener(event);
  }
}

type ParkingCause = Pick<Parking, 'reason' | 'message'>;

/** Recognizes the errors that a restart would hide, but not repair. */
function parkingCauseOf(error: unknown): ParkingCause | null {
  if (error instanceof Superseded) return { reason: 'ForeignCluster', message: error.message };
  if (error instanceof DataDamaged) return { reason: 'Damaged', message: error.message };
  if (error instanceof HistoryDiverged) {
    // Not `Damaged`, because the operator deletes the volume of a damaged member.
    const advice =
      'Their disks were probably rolled back, so this member may hold the only copy of newer writes. Copy its data ' +
      'directory if you need them, and then replace this member';
    return { reason: 'ForeignCluster', message: `${error.message}. ${advice}` };
  }
  if (!(error instanceof EntriesLost)) return null;
  const remedy = 'If a disk was rolled back, remove this member, give it an empty data directory and add it again';
  return { reason: 'Damaged', message: `${error.message}. ${remedy}` };
}

function durablyParked({ parking }: DataDirectory, { reason, message }: ParkingCause): Phase {
  const first =
    reason === 'Damaged'
      ? 'fix the cause'
      : 'remove this member from the other cluster (or stop that cluster, but only if this data is to replace it)';
  const override = `To use this data anyway, ${first}, delete ${parking.path} and restart this member`;
  return { ...parked(reason, `${message}. ${override}`), isDurable: true };
}

function isTooNew(error: unknown): error is Error {
  return error instanceof NewerFormat || error instanceof UnknownEntry || error instanceof FormatTooNew;
}

function membershipOf(identity: Identity): { clusterId: string; id: number; peerHints: JoinRecord['peers'] } | null {
  const { grant } = identity;
  switch (grant.kind) {
    case 'None':
      return null;
    case 'Founder':
    case 'Survivor':
      return { clusterId: grant.record.clusterId, id: grant.memberId, peerHints: [] };
    case 'Joiner':
      return { clusterId: grant.record.clusterId, id: grant.record.memberId, peerHints: grant.record.peers };
  }
}
