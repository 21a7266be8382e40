/** Builds a member's status from local information. */
import type { Identity } from '../../data-directory/types.ts';
import { NEWEST_FORMAT } from '../../formats/data-formats.ts';
import type { RaftStatus } from '../../raft/types.ts';
import { isVoter, successorOf } from '../../store/cluster/index.ts';
import type { Store } from '../../store/store.ts';
import type { Membership } from '../../store/types.ts';
import {
  type MemberStatus,
  type PeerStatus,
  type RunningStatus,
  type ShownMembership,
  type StoreStatus,
  showMembership,
} from '../api/member-status.ts';
import type { MemberOptions } from '../api/options.ts';
import { isQuorumCritical } from '../membership/membership-guard.ts';
import type { Replica } from '../replica/replica.ts';
import type { Phase } from './phase.ts';

export type StatusSources = {
  readonly options: MemberOptions;
  readonly identity: Identity | null;
  readonly phase: Phase;
  readonly uptimeSeconds: number;
  readonly databaseBytes: number;
  readonly logBytes: number;
  readonly cacheCapacityBytes: number;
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
  const { databaseBytes, logBytes, cacheCapacityBytes } = sources;
  const limitBytes = options.limits.backendQuotaBytes;
  const { store } = phase.replica.state;
  const usage = { usedBytes: store?.retainedBytes ?? 0, isCounting: store?.isCountingSize ?? false };
  const quota = limitBytes === null ? null : { limitBytes, ...usage };
  return {
    ...own,
    ...runningStatus(phase.replica, options, cacheCapacityBytes),
    state: phase.state,
    databaseBytes,
    logBytes,
    quota,
  };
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

function runningStatus(replica: Replica, options: MemberOptions, cacheCapacityBytes: number) {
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
    store: store === null ? null : storeStatus(store, cacheCapacityBytes),
    membership: membership === null ? null : showWithUrls(membership, replica, options),
    isQuorumCritical: membership !== null && isQuorumCritical(membership, replica.id, isAlive),
    peers: raft.role === 'Leader' ? peersOf(replica, raft) : null,
  };
}

function storeStatus(store: Store, capacityBytes: number): StoreStatus {
  const { format, revision, compactedRevision, corrupt, auth, replication } = store;
  const { keyCount, neededBytes } = store.cacheStats();
  return {
    format,
    revision,
    compactedRevision,
    corruptMembers: corrupt,
    isAuthEnabled: auth.isEnabled,
    authRevision: auth.revision,
    hasUsers: auth.users.length > 0,
    replication,
    isReplaced: successorOf(store) !== null,
    cache: { capacityBytes, holdsStore: keyCount === store.keyCount, neededBytes },
  };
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
