/**
 * Builds the components of a running member (replica.ts), layer by layer. A component depends only on its own layer and
 * those below. Events from the disk, the state machine and the network go up to the Raft loop, which drives all
 * components (raft-loop.ts).
 */

import type { Clock } from '../../../platform/runtime/clock.ts';
import type { Admission } from '../../admission/admission.ts';
import type { Scheduler } from '../../admission/scheduler.ts';
import type { ClusterId, DataDirectory } from '../../data-directory/types.ts';
import { Raft } from '../../raft/raft.ts';
import type { MemberId, RaftCore } from '../../raft/types.ts';
import { configurationOf } from '../../store/cluster/index.ts';
import type { Store } from '../../store/store.ts';
import type { Membership } from '../../store/types.ts';
import type { Network, NetworkEvents, RefusedHandshake } from '../../transport/types.ts';
import type { Observer } from '../api/observer.ts';
import type { MemberOptions } from '../api/options.ts';
import { LogTruncator } from '../disk/log-truncation.ts';
import { LogWriter, type LogWriterEvents } from '../disk/log-writer.ts';
import { Scrubber } from '../disk/scrubber.ts';
import { SpaceGuard } from '../disk/space-guard.ts';
import { ForkGuard } from '../forks/fork-guard.ts';
import { StateHashes } from '../hashes/state-hashes.ts';
import { Handover } from '../leader/handover.ts';
import { Leadership } from '../leader/leadership.ts';
import { membershipAfter } from '../membership/pending-membership.ts';
import { Calls, type LeaderCallHandlers } from '../peers/calls.ts';
import { Connections } from '../peers/connections.ts';
import { KnownLeader } from '../peers/known-leader.ts';
import { Peers } from '../peers/peers.ts';
import { ReplicationTimings } from '../peers/replication-timings.ts';
import { CommittedLog } from '../reads/committed-log.ts';
import { ReadPath } from '../reads/read-path.ts';
import { SnapshotExchange } from '../snapshots/snapshot-exchange.ts';
import { AppliedState, type AppliedStateEvents } from '../state/applied-state.ts';
import { DeferredEntries } from '../state/deferred-entries.ts';
import { type StateAtStart, stateAtStart } from '../state/state-at-start.ts';
import { LagBackpressure } from '../writes/lag-backpressure.ts';
import { WritePath } from '../writes/write-path.ts';
import { raftOptions, storeOptions } from './core-options.ts';
import { describeHungWrite } from './hung-write.ts';
import { ProgressMonitor } from './progress-monitor.ts';

export type ComponentDependencies = {
  readonly clusterId: ClusterId;
  readonly id: MemberId;
  readonly directory: DataDirectory;
  readonly network: Network;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly throttleForClients: Admission['throttleForClients'];
  /** The current capacity of the store's range cache, which follows the memory limit and memory pressure. */
  readonly cacheCapacityBytes: () => number;
  /** Returns uniform random numbers in [0, 1). */
  readonly random: () => number;
  readonly options: MemberOptions;
  readonly observer: Observer;
  readonly callHandlers: LeaderCallHandlers;
  /** Whether the member's health allows it to succeed a slow leader. */
  readonly acceptsHandover: () => boolean;
  /** Called when a peer refuses this member. */
  readonly refused: (reason: RefusedHandshake) => void;
};

/** The events that components emit. The Raft loop handles them, because it has access to all components. */
export type ComponentEvents = LogWriterEvents &
  AppliedStateEvents & {
    /** Schedules an iteration of the Raft loop. */
    schedule(): void;
    /** Runs an iteration synchronously. */
    iterate(): void;
    received: NetworkEvents['frame'];
    receiving: NetworkEvents['receiving'];
    connected(peer: MemberId): void;
    /** For the handlers of calls from other members, which are created before these components. */
    hashes(): StateHashes;
    handover(): Handover;
  };

/** The components for the disk: the log, the applied state and the free space. */
type DiskParts = {
  readonly log: LogWriter;
  readonly state: AppliedState;
  readonly space: SpaceGuard;
  readonly scrubber: Scrubber;
};

/** The components for consensus and communication between members. */
type ConsensusParts = {
  readonly raft: RaftCore;
  readonly truncator: LogTruncator;
  readonly timings: ReplicationTimings;
  readonly peers: Peers;
  readonly calls: Calls;
  readonly backpressure: LagBackpressure;
  readonly leader: KnownLeader;
  readonly progress: ProgressMonitor;
  readonly snapshots: SnapshotExchange;
  readonly forks: ForkGuard;
  readonly connections: Connections;
};

/** The components that handle requests from clients and from the leader's background tasks. */
type RequestParts = {
  readonly writes: WritePath;
  readonly reads: ReadPath;
  readonly deferred: DeferredEntries;
  readonly hashes: StateHashes;
  readonly committedLog: CommittedLog;
  readonly leadership: Leadership;
  readonly handover: Handover;
};

export type Components = DiskParts & ConsensusParts & RequestParts;

/** @param store the member's store, or null until a joining member has installed its first snapshot */
export function assemble(given: ComponentDependencies, store: Store | null, loop: ComponentEvents): Components {
  const atStart = stateAtStart(given.directory.restored, store);
  const disk = diskParts(given, store, atStart, loop);
  const consensus = consensusParts(given, disk, atStart, loop);
  return { ...disk, ...consensus, ...requestParts(given, { ...disk, ...consensus }, loop) };
}

function diskParts(
  given: ComponentDependencies,
  store: Store | null,
  { raft, membership }: StateAtStart,
  loop: ComponentEvents,
): DiskParts {
  const { id, clusterId, directory, clock, scheduler, observer, options } = given;
  const log = new LogWriter(directory.log, raft.hardState, clock, observer, loop);
  const state = new AppliedState(
    {
      id,
      clusterId,
      mustReapplyThrough: raft.mustReapplyThrough,
      directory,
      clock,
      observer,
      storeOptions: storeOptions(options),
      throttleForClients: given.throttleForClients,
      recordConfiguration: (configuration) => log.recordConfiguration(configuration),
      events: loop,
    },
    store,
    membership,
  );
  const space = new SpaceGuard({
    self: id,
    clock,
    observer,
    freeBytes: () => directory.freeBytes(),
    giveUpArchive: (bytes) => directory.log.giveUpArchive(bytes),
    reserveSpace: (freeBytes) => directory.log.reserveSpace(freeBytes),
    lowBytes: options.limits.minFreeBytes,
    resumeBytes: options.limits.resumeFreeBytes,
  });
  const scrubber = new Scrubber({ directory, clock, scheduler, observer, intervalMs: options.scrubIntervalMs });
  return { log, state, space, scrubber };
}

function consensusParts(
  given: ComponentDependencies,
  disk: DiskParts,
  atStart: StateAtStart,
  loop: ComponentEvents,
): ConsensusParts {
  const { clusterId, id, directory, network, clock, random, options, observer, callHandlers, refused } = given;
  const { electionTimeoutMs } = options.timing;
  const { log, state, space, scrubber } = disk;
  const schedule = (): void => loop.schedule();
  const fatal = (error: unknown): void => loop.fatal(error);

  const raft: RaftCore = new Raft(
    {
      ...raftOptions(id, options, random),
      configurationAfter: (entry) => configurationOf(membershipAfter(state.membership as Membership, entry)),
    },
    atStart.raft,
  );
  const isAwaited = (index: number): boolean => snapshots.isAwaited(index);
  const truncator = createTruncator(given, disk, atStart, { raft, isAwaited, fatal });
  const timings = new ReplicationTimings(clock, observer);
  const peers = new Peers(id, options.clientUrl, network, clock, timings, electionTimeoutMs);
  const backpressure = new LagBackpressure({
    clock,
    log: (...event) => observer.log(...event),
    report: (deadlineMs) => {
      for (const peer of peers.states()) calls.ask(peer.id, 'reportLag', null, deadlineMs).catch(() => {});
    },
  });
  const calls: Calls = new Calls(random, (to, frame, isUrgent) => network.send(to, frame, isUrgent), {
    ...callHandlers,
    hash: (request) => loop.hashes().own(request),
    compactionChecksum: ({ revision }) => loop.hashes().ownChecksum(revision),
    health: async ({ attempts }) => loop.handover().reportHealth(attempts),
    links: (_, from) => loop.handover().reportLinks(from),
    ping: async () => null,
    revisionAfter: (position) => state.revisionAfter(position),
    appliedIndex: async () => progress.report(),
    scrubFinished: async () => {
      scrubber.finished('hashes');
      return null;
    },
    reportLag: async (_, from) => {
      backpressure.reported(from);
      return null;
    },
    reportSpace: async (isLow, from) => {
      space.reported(from, isLow);
      return null;
    },
  });
  const leader = new KnownLeader({ self: id, raft, peers, calls, clock, electionTimeoutMs });
  const progress = new ProgressMonitor({
    leader,
    peers,
    clock,
    electionTimeoutMs,
    isStorageStalled: () => describeHungWrite(log, state) !== null,
    isApplying: () => state.batchAgeMs > 0,
    appliedIndex: () => state.appliedIndex,
  });
  const snapshots = new SnapshotExchange({
    self: id,
    raft,
    state,
    directory,
    network,
    clock,
    observer,
    iterate: () => loop.iterate(),
    schedule,
    fatal,
  });
  const forks = new ForkGuard({
    self: id,
    directory,
    network,
    raft,
    clock,
    options,
    membership: () => state.membership,
    fatal,
  });
  const connections = new Connections({
    forks,
    clusterId,
    self: id,
    incarnation: directory.identity.incarnation,
    network,
    raft,
    calls,
    clock,
    random,
    observer,
    options,
    events: {
      frame: (from, frame) => loop.received(from, frame),
      receiving: (from) => loop.receiving(from),
      connected: (peer) => {
        peers.connected(peer);
        progress.checkLeader();
        loop.connected(peer);
      },
      snapshotOffered: (from, offer) => snapshots.offered(from, offer),
      refused,
    },
    schedule,
  });
  return { raft, truncator, timings, peers, calls, backpressure, leader, progress, snapshots, forks, connections };
}

function createTruncator(
  { directory, options }: ComponentDependencies,
  { log, state, space }: DiskParts,
  atStart: StateAtStart,
  {
    raft,
    isAwaited,
    fatal,
  }: { raft: RaftCore; isAwaited: (index: number) => boolean; fatal: (error: unknown) => void },
): LogTruncator {
  const { maxLogBytes, logTailBytes, maxAwaitedLogBytes } = options.limits;
  return new LogTruncator(
    {
      raft,
      maxLogBytes,
      logTailBytes,
      maxAwaitedLogBytes,
      isAwaited,
      appliedIndex: () => state.appliedIndex,
      storeBytes: async () => (await directory.engine?.sizeBytes()) ?? 0,
      isSpaceLow: () => space.isLow,
      flush: () => state.flush(),
      truncatePrefix: (base) => log.truncatePrefix(base),
      fatal,
    },
    atStart.raft.entries,
  );
}

function requestParts(
  given: ComponentDependencies,
  { raft, log, state, space, peers, calls, leader, scrubber }: DiskParts & ConsensusParts,
  loop: ComponentEvents,
): RequestParts {
  const { id, network, clock, scheduler, random, options, observer } = given;
  const { electionTimeoutMs } = options.timing;
  const schedule = (): void => loop.schedule();
  const writes = new WritePath({
    raft,
    leader,
    network,
    clock,
    observer,
    origin: Math.floor(random() * 2 ** 48),
    limits: options.limits,
    isGrowthRefused: () => space.isGrowthRefused,
    schedule,
  });
  const reads = new ReadPath({
    raft,
    leader,
    clock,
    retryAfterMs: electionTimeoutMs,
    appliedIndex: state.appliedIndex,
    isStateStalled: () => state.isStalled,
    schedule,
  });
  const deferred = new DeferredEntries({
    state,
    clock,
    isIdleFollower: () =>
      leader.isKnown && !leader.isSelf && writes.pendingCount + reads.pendingCount + state.watcherCount === 0,
  });
  const hashes = new StateHashes({ self: id, state, reads, calls, peers, clock, scheduler, electionTimeoutMs });
  const leadership = new Leadership({
    raft,
    state,
    writes,
    peers,
    hashes,
    scrubber,
    clock,
    observer,
    options,
    schedule,
  });
  const committedLog = new CommittedLog({ raft, stored: given.directory.log, clock });
  const { acceptsHandover } = given;
  const handover = new Handover({
    raft,
    state,
    log,
    acceptsHandover,
    peers,
    calls,
    leadership,
    clock,
    observer,
    options,
  });
  return { writes, reads, deferred, hashes, committedLog, leadership, handover };
}
