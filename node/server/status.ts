/** Builds a member's status and readiness from local information. */
import type { ApiReadiness } from '../../client/api/status.ts';
import type { Identity } from '../data-directory/types.ts';
import { NEWEST_FORMAT } from '../formats/data-formats.ts';
import type { RaftStatus } from '../raft/types.ts';
import { isVoter } from '../store/membership.ts';
import { isIncomplete, PRIMARY, type Replication } from '../store/replication/state.ts';
import type { Store } from '../store/store.ts';
import type { Membership } from '../store/types.ts';
import { DIRECTORY_DELETED } from './disk/space-guard.ts';
import { isQuorumCritical } from './leader/membership-guard.ts';
import {
  type MemberStatus,
  type PeerStatus,
  PROGRESS_CHECK,
  type RunningStatus,
  type ShownMembership,
  type StoreStatus,
  showMembership,
} from './member-status.ts';
import type { MemberOptions } from './options.ts';
import type { Phase } from './phase.ts';
import type { Replica } from './replica.ts';

export type StatusSources = {
  readonly options: MemberOptions;
  readonly identity: Identity | null;
  readonly phase: Phase;
  readonly uptimeSeconds: number;
  readonly databaseBytes: number;
  readonly logBytes: number;
};

export function buildStatus({ options, identity, phase, ...sources }: StatusSources): MemberStatus {
  const { name, peerAddress, clientUrl, version } = options;
  const grant = identity?.grant ?? { kind: 'None' };
  const own = {
    name,
    incarnation: identity?.incarnation ?? null,
    peerAddress,
    clientUrl,
    version,
    format: NEWEST_FORMAT,
    uptimeSeconds: sources.uptimeSeconds,
    clusterId: grant.kind === 'None' ? null : grant.record.clusterId,
    founding: grant.kind === 'Founder' ? grant.record : null,
  };
  if (phase.state === 'Parked') {
    return { ...own, ...phase, initialCluster: phase.reason === 'NoData' ? (options.initialCluster ?? null) : null };
  }
  const { databaseBytes, logBytes } = sources;
  const limitBytes = options.limits.backendQuotaBytes;
  const { store } = phase.replica.state;
  const usage = { usedBytes: store?.retainedBytes ?? 0, isCounting: store?.isCountingSize ?? false };
  const quota = limitBytes === null ? null : { limitBytes, ...usage };
  return { ...own, ...runningStatus(phase.replica, options), state: phase.state, databaseBytes, logBytes, quota };
}

/** The membership, with the client URLs that the members have advertised. */
export function showWithUrls(
  membership: Membership,
  { id: self, peers }: Replica,
  options: MemberOptions,
): ShownMembership {
  const advertised = (id: number) => (id === self ? options : peers.states().find((peer) => peer.id === id)?.hello);
  return showMembership(
    membership,
    (id) => peers.clientUrlOf(id),
    (id) => advertised(id)?.otherClientUrls,
    (id) => options.seenClientUrls?.of(id),
  );
}

function runningStatus(replica: Replica, options: MemberOptions) {
  const { membership, store } = replica.state;
  const raft = replica.raft.status();
  const connected = new Set(replica.peers.states().flatMap(({ id, isConnected }) => (isConnected ? [id] : [])));
  const isAlive = (id: number): boolean => id === replica.id || connected.has(id);
  return {
    clusterId: replica.clusterId,
    memberId: replica.id,
    role: roleOf(raft, membership),
    term: raft.term,
    leader: raft.leader,
    commit: raft.commit,
    applied: store?.appliedIndex ?? 0,
    firstIndex: raft.firstIndex,
    lastIndex: raft.lastIndex,
    lastTerm: raft.lastTerm,
    isSpaceLow: replica.space.isLow,
    isDirectoryDeleted: replica.space.isDirectoryDeleted,
    store: store === null ? null : storeStatus(store),
    membership: membership === null ? null : showWithUrls(membership, replica, options),
    isQuorumCritical: membership !== null && isQuorumCritical(membership, replica.id, isAlive),
    peers: raft.role === 'Leader' ? peersOf(replica, raft) : null,
  };
}

function storeStatus({ format, revision, compactedRevision, corrupt, auth, replication }: Store): StoreStatus {
  return { format, revision, compactedRevision, corruptMembers: corrupt, isAuthEnabled: auth.isEnabled, replication };
}

export function peersOf(replica: Replica, raft: RaftStatus): PeerStatus[] {
  const roundTripsMs = new Map(replica.peers.states().map(({ id, roundTripMs }) => [id, roundTripMs]));
  return raft.peers
    .filter(({ id }) => id !== replica.id)
    .map(({ id, match, next, state }) => ({
      id,
      match,
      next,
      state,
      lastContactMs: replica.peers.lastContactMs(id),
      roundTripMs: roundTripsMs.get(id) ?? null,
    }));
}

/** The role that callers see. The Raft core has no learner role: a learner is a follower that is not a voter. */
function roleOf(raft: RaftStatus, membership: Membership | null): RunningStatus['role'] {
  const isLearner = raft.role === 'Follower' && membership !== null && !isVoter(membership, raft.id);
  return isLearner ? 'Learner' : raft.role;
}

const STALLED = 'RocksDB has stalled writes: nothing was applied for several election timeouts';

const JOINING = 'waiting for its first snapshot, or for log entries that it had acknowledged';
const CATCHING_UP = 'catching up on the entries that were committed before it started';
const NO_PROGRESS = "it is not applying its leader's entries, for example because it is waiting for a snapshot";

export function buildReadiness(phase: Phase): ApiReadiness {
  if (phase.state === 'Parked')
    return { ready: false, checks: [{ name: 'state', ok: false, message: `${phase.reason}: ${phase.message}` }] };
  const { replica } = phase;
  const isMember = phase.state === 'Member';
  // Only the corrupt member is unready, because its responses may be wrong. The others keep serving.
  const differs = replica.state.store?.corrupt.includes(replica.id) ?? false;
  const checks: ApiReadiness['checks'] = [
    isMember && replica.hasCaughtUp
      ? { name: 'caught_up', ok: true }
      : { name: 'caught_up', ok: false, message: isMember ? CATCHING_UP : JOINING },
    replica.wasRemoved
      ? { name: 'member', ok: false, message: 'it was removed from its cluster' }
      : { name: 'member', ok: true },
    leaderCheck(replica),
    differs
      ? { name: 'same_keys', ok: false, message: 'its keys differ from those of a quorum (alarm CORRUPT)' }
      : { name: 'same_keys', ok: true },
    storageCheck(replica),
    ...(replica.progress.lacksProgress ? [{ name: PROGRESS_CHECK, ok: false, message: NO_PROGRESS }] : []),
    ...(replica.space.isDirectoryDeleted ? [{ name: 'data_directory', ok: false, message: DIRECTORY_DELETED }] : []),
    ...standbyChecks(replica.state.store?.replication ?? PRIMARY),
  ];
  return { ready: checks.every(({ ok }) => ok), checks };
}

function leaderCheck({ progress, leader }: Replica): ApiReadiness['checks'][number] {
  const { outage, withoutLeaderMs } = progress;
  if (outage !== 'NoLeader' && outage !== 'LeaderUnreachable') return { name: 'leader', ok: true };
  const what = outage === 'NoLeader' ? 'no leader known' : `no connection to the leader, member ${leader.id},`;
  return { name: 'leader', ok: false, message: `${what} for ${Math.round(withoutLeaderMs)} ms` };
}

/** While its storage is stalled, a member can serve neither writes nor linearizable reads. */
function storageCheck({ log, state }: Replica): ApiReadiness['checks'][number] {
  const { stalledMs } = log.stall;
  if (stalledMs !== null) {
    const message = `the disk has stalled: a write to the Raft log has not completed for ${stalledMs} ms`;
    return { name: 'storage', ok: false, message };
  }
  return state.isStalled ? { name: 'storage', ok: false, message: STALLED } : { name: 'storage', ok: true };
}

/** The name of the check that fails while a standby would serve reads from an incomplete copy. */
export const STANDBY_CHECK = 'standby_copy';

function standbyChecks(replication: Replication): ApiReadiness['checks'] {
  if (!isIncomplete(replication)) return [];
  return [{ name: STANDBY_CHECK, ok: false, message: 'the standby has no complete copy of its source' }];
}
