/** Converts a member's status and membership to the JSON types of client/api/. */
import type { ApiBootstrap, ApiCluster, ApiMember } from '../../../client/api/membership.ts';
import type { ApiStatus } from '../../../client/api/status.ts';
import type { BootstrapRecord } from '../../data-directory/types.ts';
import type {
  MemberStatus,
  ParkedStatus,
  RunningStatus,
  ShownMember,
  ShownMembership,
} from '../../server/api/member-status.ts';
import { sourceOf } from '../../store/commands/index.ts';
import { anonymousReplicationField } from './replication-json.ts';

export function statusToJson(status: MemberStatus): ApiStatus {
  const json: ApiStatus = {
    name: status.name,
    incarnation: status.incarnation ?? '',
    peer_address: status.peerAddress,
    client_url: status.clientUrl,
    version: status.version,
    format: status.format,
    state: status.state,
    uptime_seconds: Math.floor(status.uptimeSeconds),
  };
  if (status.clusterId !== null) json.cluster_id = status.clusterId;
  if (status.founding !== null) json.founding = bootstrapToJson(status.founding);
  return Object.assign(json, status.state === 'Parked' ? parkedToJson(status) : runningToJson(status));
}

function parkedToJson({ reason, message, initialCluster }: ParkedStatus): Partial<ApiStatus> {
  return { reason, message, ...(initialCluster === null ? {} : { initial_cluster: [...initialCluster] }) };
}

function runningToJson(status: RunningStatus): Partial<ApiStatus> {
  const { store, membership, peers, quota } = status;
  const json: Partial<ApiStatus> = {
    member_id: status.memberId,
    role: status.role,
    term: status.term,
    leader: status.leader,
    commit: status.commit,
    applied: status.applied,
    first_index: status.firstIndex,
    last_index: status.lastIndex,
    last_term: status.lastTerm,
    db_size_bytes: status.databaseBytes,
    log_size_bytes: status.logBytes,
    no_space: status.isSpaceLow,
    ...(status.isDirectoryDeleted && { data_directory_deleted: true }),
  };
  if (quota !== null) json.backend_quota = { limit_bytes: quota.limitBytes, used_bytes: quota.usedBytes };
  if (store !== null) {
    json.cluster_format = store.format;
    json.revision = store.revision;
    json.compacted_revision = store.compactedRevision;
    json.corrupt_members = [...store.corruptMembers];
    json.auth_enabled = store.isAuthEnabled;
    json.auth_revision = store.authRevision;
    const { capacityBytes, holdsStore, neededBytes } = store.cache;
    json.cache = { capacity_bytes: capacityBytes, holds_store: holdsStore };
    if (neededBytes !== null) json.cache.needed_bytes = neededBytes;
    if (store.hasUsers) json.has_users = true;
    const source = sourceOf(store.replication);
    if (source !== null) json.following = source;
    Object.assign(json, anonymousReplicationField(store.replication, store.isReplaced));
  }
  if (membership !== null) {
    Object.assign(json, membershipToJson(membership));
    json.quorum_critical = status.isQuorumCritical;
  }
  if (peers !== null) {
    json.peers = peers.map(({ id, match, state, lastContactMs, roundTripMs }) => ({
      id,
      match,
      state,
      last_contact_ms: lastContactMs,
      round_trip_ms: roundTripMs,
    }));
  }
  return json;
}

export function membershipToJson({
  configIndex,
  members,
  voters,
  leaving,
}: ShownMembership): Omit<ApiCluster, 'cluster_id'> {
  const halves = leaving === null ? {} : { leaving: [...leaving], entering: [...voters] };
  return { config_index: configIndex, members: members.map(memberToJson), ...halves };
}

function memberToJson({ id, name, peerAddress, incarnation, isVoter, clientUrl, etcdId }: ShownMember): ApiMember {
  const json: ApiMember = {
    id,
    name,
    peer_address: peerAddress,
    incarnation,
    role: isVoter ? 'Voter' : 'Learner',
  };
  if (etcdId !== undefined) json.etcd_id = etcdId.replace(/^0+/, '');
  if (clientUrl !== null) json.client_url = clientUrl;
  return json;
}

export function bootstrapToJson({
  clusterId,
  founders,
  snapshotPath,
  snapshotSha256,
  restoredAtMs,
  isStandby,
}: BootstrapRecord): ApiBootstrap {
  const json: ApiBootstrap = {
    cluster_id: clusterId,
    founders: founders.map(({ id, name, peerAddress, incarnation }) => ({
      id,
      name,
      peer_address: peerAddress,
      incarnation,
    })),
  };
  if (snapshotPath !== null) json.snapshot_path = snapshotPath;
  if (snapshotSha256 !== undefined) json.snapshot_sha256 = snapshotSha256;
  if (restoredAtMs !== undefined) json.restored_at_ms = restoredAtMs;
  if (isStandby) json.standby = true;
  return json;
}
