/**
 * Models members as the operator sees them: data directories on volumes, their grants, and the replicated state.
 * Consensus is one shared value per cluster ID, which a quorum of voters can read and change.
 *
 * This deliberately duplicates operator/plan/action-effect.ts. There an action succeeds atomically. Here its calls
 * arrive individually, late or twice, and members reject them as real members do.
 */

import { isDeepStrictEqual } from 'node:util';
import type { ApiBootstrap, ApiCluster, ApiMember } from '../../../client/api/membership.ts';
import type { ApiReplicationChange } from '../../../client/api/replication.ts';
import type { ApiStatus } from '../../../client/api/status.ts';
import { QuorateError } from '../../../client/errors.ts';
import type { Members } from '../../../operator/members/types.ts';
import { copy } from './object-store.ts';

export type Directory = {
  readonly incarnation: string;
  grant: null | { clusterId: string; id: number; founding?: ApiBootstrap };
  hasState: boolean;
  isDamaged: boolean;
  /** Damage that the member cannot report, because it crashes or never starts. */
  diskFault?: 'Unreadable' | 'Unmountable';
};

export type Raft = {
  configIndex: number;
  members: ApiMember[];
  nextId: number;
  leader: number;
  term: number;
  isAuthEnabled?: boolean;
  revision: number;
  /** The fence that stops writes, and the highest attempt that was ever raised or lifted. */
  fence?: { successor: string; attempt: number } | undefined;
  lastAttempt?: number;
};

const STEPS_UNREADY = 3;

export class ModelMembers {
  /** Data directories by volume UID. */
  readonly directories = new Map<string, Directory>();
  readonly rafts = new Map<string, Raft>();
  /** Descriptions of violated invariants. */
  readonly problems: string[] = [];
  /** The number of quorum recoveries that the user acknowledged, and the number performed. */
  consents = 0;
  recoveries = 0;
  /** The last revision that clients saw before the disks were rolled back, by cluster ID. */
  readonly lostRevisions = new Map<string, number>();
  /** The data size of each member; null if members do not report disk usage. */
  dataBytes: number | null = null;
  /** The data format of the cluster. */
  dataFormat = 1;
  /** The highest data format that members say they support. */
  reportedFormat = 1;
  /** The names of the pods whose image supports only data format 1. */
  withOldImage: ReadonlySet<string> = new Set();
  withOldRelease: ReadonlySet<string> = new Set();
  /** The names of the pods that their peer certificates cut off from the others. */
  isolated: ReadonlySet<string> = new Set();
  /** The names of the pods that only the operator cannot reach, as behind a NetworkPolicy. */
  hidden: ReadonlySet<string> = new Set();
  hasLostDirectory = false;
  /** The cluster that a standby follows. */
  sourceClusterId: string | null = null;
  /** Volume sizes by UID. */
  diskBytes: ReadonlyMap<string, number> = new Map();
  /** The volume UID of each pod with a running process, by pod name. */
  #running: ReadonlyMap<string, string> = new Map();
  /** Names of the pods that have the bootstrap snapshot. */
  #withSnapshot: ReadonlySet<string> = new Set();
  #snapshotReads = 0;
  #incarnations = 0;
  /** Members that are unready because they were told to leave the Services, with the number of steps remaining. */
  readonly #left = new Map<string, number>();

  runningAre(running: ReadonlyMap<string, string>, withSnapshot: ReadonlySet<string>): void {
    this.#withSnapshot = withSnapshot;
    for (const [name, steps] of this.#left) {
      if (steps > 0) this.#left.set(name, steps - 1);
      else this.#left.delete(name);
    }
    this.#running = running;
    for (const volume of running.values()) {
      if (!this.directories.has(volume)) {
        const incarnation = (++this.#incarnations).toString(16).padStart(32, '0');
        this.directories.set(volume, { incarnation, grant: null, hasState: false, isDamaged: false });
      }
    }
    for (const id of this.rafts.keys()) this.#elect(id);
  }

  /** The newest cluster that any volume belongs to; empty if there is none. */
  clusterId(): string {
    const granted = new Set([...this.directories.values()].map(({ grant }) => grant?.clusterId));
    return [...this.rafts.keys()].findLast((id) => granted.has(id)) ?? '';
  }

  directoryOf(name: string): Directory | null {
    const volume = this.#running.get(name);
    return volume === undefined ? null : (this.directories.get(volume) ?? null);
  }

  isAlive(id: string, member: ApiMember): boolean {
    const directory = this.directoryOf(member.name);
    return (
      directory !== null &&
      directory.incarnation === member.incarnation &&
      directory.grant?.clusterId === id &&
      directory.hasState &&
      !directory.isDamaged &&
      !this.isolated.has(member.name) &&
      !this.lacksFormat(member.name)
    );
  }

  lacksFormat(name: string): boolean {
    return this.dataFormat > 1 && this.withOldImage.has(name);
  }

  hasQuorum(id: string): boolean {
    const voters = this.votersOf(id);
    return voters.filter((member) => this.isAlive(id, member)).length >= quorumOf(voters.length) && voters.length > 0;
  }

  votersOf(id: string): readonly ApiMember[] {
    return this.rafts.get(id)?.members.filter(({ role }) => role === 'Voter') ?? [];
  }

  isServing(name: string): boolean {
    const directory = this.directoryOf(name);
    if (this.#left.has(name) || this.isolated.has(name) || this.lacksFormat(name)) return false;
    return (
      directory?.grant != null &&
      directory.hasState &&
      !directory.isDamaged &&
      this.hasQuorum(directory.grant.clusterId)
    );
  }

  /** Creates the member data that a deleted RaftCluster with this cluster ID leaves on its volumes. */
  leave(clusterId: string, volumes: readonly { readonly name: string; readonly uid: string }[]): readonly ApiMember[] {
    const members = volumes.map(({ name, uid }, index): ApiMember => {
      const incarnation = (++this.#incarnations).toString(16).padStart(32, '0');
      this.directories.set(uid, { incarnation, grant: { clusterId, id: index + 1 }, hasState: true, isDamaged: false });
      return { id: index + 1, name, peer_address: addressOf(name), incarnation, role: 'Voter' };
    });
    this.rafts.set(clusterId, { configIndex: 1, members, nextId: members.length + 1, leader: 1, term: 1, revision: 1 });
    return members;
  }

  /** Removes the data directories of deleted volumes. */
  keepOnly(volumes: ReadonlySet<string>): void {
    for (const volume of this.directories.keys()) {
      if (volumes.has(volume)) continue;
      this.directories.delete(volume);
      this.hasLostDirectory = true;
    }
  }

  /** Catches up one learner that was told to join. */
  catchUp(): void {
    for (const directory of this.directories.values()) {
      const { grant } = directory;
      if (grant === null || directory.hasState || !this.hasQuorum(grant.clusterId)) continue;
      const member = this.#memberOf(directory);
      if (member !== undefined && !this.isolated.has(member.name)) directory.hasState = true;
    }
  }

  statusOf(name: string): ApiStatus {
    const directory = this.directoryOf(name);
    if (directory === null) throw new QuorateError('unreachable', `${name} does not answer`);
    const status: ApiStatus = {
      name,
      incarnation: directory.incarnation,
      peer_address: addressOf(name),
      client_url: '',
      version: this.withOldRelease.has(name) ? '0.12.0' : '1.0.0',
      format: this.withOldImage.has(name) ? 1 : this.reportedFormat,
      state: 'Parked',
      uptime_seconds: 1,
    };
    if (this.dataBytes !== null) {
      status.disk_size_bytes = this.diskBytes.get(this.#running.get(name)!) ?? 0;
      status.disk_free_bytes = Math.max(0, status.disk_size_bytes - this.dataBytes);
    }
    const { grant } = directory;
    if (grant === null) return { ...status, reason: 'NoData', message: 'empty' };
    status.cluster_id = grant.clusterId;
    if (grant.founding !== undefined) status.founding = grant.founding;
    if (directory.isDamaged) return { ...status, reason: 'Damaged', message: 'bad bytes' };
    if (this.lacksFormat(name)) return { ...status, reason: 'NewerFormat', message: 'too new' };
    const raft = this.rafts.get(grant.clusterId);
    const member = this.#memberOf(directory);
    if (raft === undefined || member === undefined) return { ...status, reason: 'Removed', message: 'removed' };
    const leader = this.hasQuorum(grant.clusterId) && !this.isolated.has(name) ? raft.leader : 0;
    Object.assign(status, {
      state: directory.hasState ? 'Member' : 'Joining',
      member_id: grant.id,
      term: raft.term,
      leader,
      role: leader === grant.id ? 'Leader' : member.role === 'Learner' ? 'Learner' : 'Follower',
      commit: 10,
      applied: 10,
      last_index: 10,
      revision: raft.revision,
      config_index: raft.configIndex,
      members: raft.members,
      cluster_format: this.dataFormat,
      auth_enabled: raft.isAuthEnabled === true,
    });
    if (this.sourceClusterId !== null) status.following = this.sourceClusterId;
    if (raft.fence !== undefined) {
      status.following = raft.fence.successor;
      status.replication = { state: 'Fenced', complete: true, epoch: 1, attempt: raft.fence.attempt };
    }
    if (leader === grant.id) {
      status.peers = raft.members
        .filter(({ id }) => id !== leader)
        .map((peer) => {
          const isUp = this.isAlive(grant.clusterId, peer);
          return {
            id: peer.id,
            match: isUp ? 10 : 0,
            state: isUp ? ('Replicate' as const) : ('Probe' as const),
            last_contact_ms: isUp ? 5 : null,
            round_trip_ms: 1,
          };
        });
    }
    return status;
  }

  /** The member API for one operator process. Every write passes through `injector`. */
  apiFor(injector: <T>(write: () => T) => Promise<T>): Members {
    const read = async <T>(what: () => T): Promise<T> => what();
    return {
      isOpening: async () => false,
      status: (name) =>
        read(() => {
          this.#connect(name);
          return this.statusOf(name);
        }),
      cluster: (names) =>
        read((): ApiCluster => {
          const { id, raft } = this.#agreed(names);
          return { cluster_id: id, config_index: raft.configIndex, members: [...raft.members] };
        }),
      bootstrap: (name, record) => injector(() => this.#bootstrap(name, record)),
      join: (name, record) =>
        injector(() => {
          const directory = this.#runningDirectory(name);
          const isSame = directory.grant?.id === record.member_id && directory.grant.clusterId === record.cluster_id;
          if (isSame) return;
          if (directory.grant !== null || directory.incarnation !== record.incarnation) throw refusal('grant_conflict');
          directory.grant = { clusterId: record.cluster_id, id: record.member_id };
        }),
      stopTogether: async () => undefined,
      quorumElsewhere: async () => undefined,
      leaveServices: async (name) => void this.#left.set(name, STEPS_UNREADY),
      recover: (name, record) => injector(() => this.#recover(name, record.cluster_id)),
      addMember: (names, { name, peer_address, incarnation, expected_config_index }) =>
        injector(() => {
          const { raft } = this.#change(names, expected_config_index);
          if (raft.members.some((one) => one.name === name || one.incarnation === incarnation))
            throw refusal('member_exists');
          const id = raft.nextId++;
          raft.members = [...raft.members, { id, name, peer_address, incarnation, role: 'Learner' }];
          raft.configIndex++;
          this.#countLearners(raft);
          return { id, config_index: raft.configIndex };
        }),
      promote: (names, id, { expected_config_index }) =>
        injector(() => {
          const { id: cluster, raft } = this.#change(names, expected_config_index);
          const learner = raft.members.find((one) => one.id === id);
          if (learner === undefined) throw refusal('member_not_found');
          if (learner.role === 'Voter') throw refusal('not_a_learner');
          if (!this.isAlive(cluster, learner)) throw refusal('learner_not_in_sync');
          raft.members = raft.members.map((one) => (one.id === id ? { ...one, role: 'Voter' } : one));
          return { config_index: ++raft.configIndex };
        }),
      remove: (names, id, { expected_config_index }) =>
        injector(() => {
          const { id: cluster, raft } = this.#change(names, expected_config_index);
          const member = raft.members.find((one) => one.id === id);
          if (member === undefined) throw refusal('member_not_found');
          const left = this.votersOf(cluster).filter((voter) => voter.id !== id);
          if (left.length === 0) throw refusal('last_voter');
          if (left.filter((voter) => this.isAlive(cluster, voter)).length < quorumOf(left.length))
            throw refusal('quorum_at_risk');
          raft.members = raft.members.filter((one) => one !== member);
          raft.configIndex++;
          this.#elect(cluster);
          return { config_index: raft.configIndex };
        }),
      replaceVoters: (names, { voters, expected_config_index }) =>
        injector(() => {
          const { raft } = this.#change(names, expected_config_index);
          raft.members = raft.members.map((one) => (voters.includes(one.id) ? { ...one, role: 'Voter' } : one));
          return { config_index: ++raft.configIndex };
        }),
      transferLeader: (names, to) =>
        injector(() => {
          const { id, raft } = this.#agreed(names);
          const voter = this.votersOf(id).find((one) => one.id === to);
          if (voter === undefined || !this.isAlive(id, voter)) throw refusal('transfer_failed');
          raft.leader = to;
          raft.term++;
        }),
      raiseRevision: (names, revision) =>
        injector(() => {
          const { id, raft } = this.#agreed(names);
          if (this.sourceClusterId !== null) throw refusal('follower');
          if (raft.members.some(({ name }) => this.withOldImage.has(name))) throw refusal('invalid_request');
          if (revision <= raft.revision) return;
          if (this.lostRevisions.size === 0)
            this.problems.push(`cluster ${id} loses its history although no volume was restored`);
          raft.revision = revision;
        }),
      changeReplication: (names, change) => injector(() => this.#changeFence(names, change)),
      users: (names) => {
        const setAuthentication = (isEnabled: boolean) =>
          injector(() => {
            this.#agreed(names).raft.isAuthEnabled = isEnabled;
          });
        // There are no RaftUsers here, so nothing else is called.
        return { setAuthentication } as ReturnType<Members['users']>;
      },
    };
  }

  #changeFence(names: readonly string[], change: ApiReplicationChange): void {
    if (change.kind !== 'Fence' && change.kind !== 'Unfence') throw refusal('invalid_request');
    const { id, raft } = this.#agreed(names);
    const { successor, attempt } = change;
    const { fence, lastAttempt = 0 } = raft;
    if (change.kind === 'Fence') {
      if (change.cluster !== id || (fence === undefined && attempt <= lastAttempt)) throw refusal('follower');
      raft.fence = { successor, attempt: Math.max(attempt, fence?.attempt ?? 0) };
    } else if (fence !== undefined && fence.attempt <= attempt) raft.fence = undefined;
    raft.lastAttempt = Math.max(attempt, lastAttempt);
  }

  #bootstrap(name: string, record: ApiBootstrap): ApiBootstrap {
    const directory = this.#runningDirectory(name);
    if (directory.grant !== null) {
      const { founding } = directory.grant;
      const reported = { ...record, snapshot_sha256: record.snapshot_sha256 ?? founding?.snapshot_sha256 };
      if (founding !== undefined && isDeepStrictEqual(copy(founding), copy(reported))) return founding;
      throw refusal('grant_conflict');
    }
    const self = record.founders.find(({ incarnation }) => incarnation === directory.incarnation);
    if (self === undefined) throw refusal('grant_conflict');
    const founding = this.#readSnapshot(name, record);
    directory.grant = { clusterId: record.cluster_id, id: self.id, founding };
    directory.hasState = true;
    if (!this.rafts.has(record.cluster_id)) {
      this.rafts.set(record.cluster_id, {
        configIndex: 1,
        members: record.founders.map((initialMember) => ({ ...initialMember, role: 'Voter' })),
        nextId: record.founders.length + 1,
        leader: self.id,
        term: 1,
        revision: 1,
      });
      // Another cluster counts only while a volume belongs to it.
      const isElsewhere = [...this.directories.values()].some(
        (other) => (other.grant?.clusterId ?? record.cluster_id) !== record.cluster_id,
      );
      if (isElsewhere) this.problems.push(`cluster ${record.cluster_id} is bootstrapped while another exists`);
    }
    return founding;
  }

  /** Every read returns a different snapshot, unless the record specifies a checksum. */
  #readSnapshot(name: string, record: ApiBootstrap): ApiBootstrap {
    if (record.snapshot_path === undefined) return record;
    if (!this.#withSnapshot.has(name)) throw refusal('invalid_request');
    const snapshot_sha256 = record.snapshot_sha256 ?? `${++this.#snapshotReads}`;
    for (const { grant } of this.directories.values()) {
      if (grant?.founding?.cluster_id === record.cluster_id && grant.founding.snapshot_sha256 !== snapshot_sha256)
        this.problems.push(`${name} starts from a different snapshot than the other initial members`);
    }
    return { ...record, snapshot_sha256 };
  }

  #recover(name: string, clusterId: string): void {
    const directory = this.#runningDirectory(name);
    if (directory.grant?.clusterId === clusterId) return;
    if (directory.grant === null || !directory.hasState || this.hasQuorum(directory.grant.clusterId))
      throw refusal('grant_conflict');
    const others = [...this.#running.keys()].filter((other) => other !== name);
    if (others.length > 0) this.problems.push(`${name} is recovered while ${others.join(', ')} run`);
    const { id, clusterId: former } = directory.grant;
    directory.grant = { clusterId, id };
    const self: ApiMember = {
      id,
      name,
      peer_address: addressOf(name),
      incarnation: directory.incarnation,
      role: 'Voter',
    };
    const nextId = (this.rafts.get(former)?.nextId ?? id) + 1;
    this.rafts.set(clusterId, {
      configIndex: 1,
      members: [self],
      nextId,
      leader: id,
      term: 1,
      revision: this.rafts.get(former)?.revision ?? 1,
    });
    this.recoveries += 1;
    if (this.recoveries > this.consents) this.problems.push('a quorum recovery ran without consent');
  }

  #change(names: readonly string[], expected: number | undefined): { readonly id: string; readonly raft: Raft } {
    const agreed = this.#agreed(names);
    if (expected !== agreed.raft.configIndex) throw refusal('config_index_mismatch');
    return agreed;
  }

  #agreed(names: readonly string[]): { readonly id: string; readonly raft: Raft } {
    for (const name of names) {
      if (this.hidden.has(name)) continue;
      const id = this.directoryOf(name)?.grant?.clusterId;
      const raft = id === undefined ? undefined : this.rafts.get(id);
      if (id !== undefined && raft !== undefined && this.isServing(name)) return { id, raft };
    }
    throw new QuorateError('unreachable', 'no response');
  }

  #connect(name: string): void {
    if (this.hidden.has(name)) throw new QuorateError('unreachable', 'connection timed out');
  }

  #runningDirectory(name: string): Directory {
    this.#connect(name);
    const directory = this.directoryOf(name);
    if (directory === null) throw new QuorateError('unreachable', `${name} does not answer`);
    return directory;
  }

  #memberOf(directory: Directory): ApiMember | undefined {
    return this.rafts
      .get(directory.grant?.clusterId ?? '')
      ?.members.find(({ incarnation }) => incarnation === directory.incarnation);
  }

  #countLearners(raft: Raft): void {
    const learners = raft.members.filter(({ role, name }) => role === 'Learner' && !name.includes('-read-')).length;
    const voters = raft.members.filter(({ role }) => role === 'Voter').length;
    if (learners > (voters === 1 ? 2 : 1)) this.problems.push(`${learners} learners are being added at once`);
  }

  #elect(id: string): void {
    const raft = this.rafts.get(id)!;
    const alive = this.votersOf(id).filter((member) => this.isAlive(id, member));
    if (alive.length === 0 || alive.some((member) => member.id === raft.leader)) return;
    raft.leader = alive[0]!.id;
    raft.term++;
  }
}

function quorumOf(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

function addressOf(name: string): string {
  return `${name}:2380`;
}

function refusal(code: ConstructorParameters<typeof QuorateError>[0]): QuorateError {
  return new QuorateError(code, `refused: ${code}`);
}
