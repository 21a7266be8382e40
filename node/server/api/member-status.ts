/** The types of a member's status and of the membership that callers see. The status uses only local information. */

import type { ParkedReason } from '../../../client/api/status.ts';
import type { BootstrapRecord } from '../../data-directory/types.ts';
import type { MemberId, PeerProgress, Role } from '../../raft/types.ts';
import { isVoter } from '../../store/cluster/index.ts';
import type { Replication } from '../../store/commands/index.ts';
import type { Usage } from '../../store/memory/index.ts';
import type { CacheStats } from '../../store/store.ts';
import type { MemberRecord, Membership, PrefixQuota } from '../../store/types.ts';

/** The status that a member reports, in any state. */
export type MemberStatus = ParkedStatus | RunningStatus;

type OwnStatus = {
  readonly name: string;
  /** Null until the data directory has been read. */
  readonly incarnation: string | null;
  readonly peerAddress: string;
  readonly clientUrl: string;
  readonly version: string;
  /** The highest data format that this build supports. */
  readonly format: number;
  readonly uptimeSeconds: number;
  /** The cluster that the member belongs to or has agreed to bootstrap. */
  readonly clusterId: string | null;
  /** The record with which the cluster was bootstrapped. */
  readonly founding: BootstrapRecord | null;
};

export type ParkedStatus = OwnStatus & {
  readonly state: 'Parked';
  readonly reason: ParkedReason;
  readonly message: string;
  /** The configured initial members, reported while this member has no data. */
  readonly initialCluster: readonly string[] | null;
};

export type RunningStatus = OwnStatus & {
  readonly state: 'Joining' | 'Member';
  readonly memberId: number;
  readonly role: Role | 'Learner';
  readonly term: number;
  /** The leader's ID, or 0 if none is known. */
  readonly leader: number;
  readonly commit: number;
  readonly applied: number;
  readonly firstIndex: number;
  readonly lastIndex: number;
  /** The term of the entry at `lastIndex`. */
  readonly lastTerm: number;
  readonly databaseBytes: number;
  readonly logBytes: number;
  /** The backend quota and the size that counts toward it, or null if this member has none. */
  readonly quota: {
    readonly limitBytes: number;
    readonly usedBytes: number;
    /** Whether `usedBytes` is still too low, because the member has not finished measuring its stored history. */
    readonly isCounting: boolean;
  } | null;
  /** Whether writes that grow the store are rejected because the disk is almost full. */
  readonly isSpaceLow: boolean;
  readonly isDirectoryDeleted: boolean;
  /** Null before the first snapshot has arrived. */
  readonly store: StoreStatus | null;
  /** The membership that this member has applied, or null if it has none yet. */
  readonly membership: ShownMembership | null;
  /** Whether the cluster would lose its quorum without this member, judging by its connections. */
  readonly isQuorumCritical: boolean;
  /** The leader's view of the other members. Null unless this member is the leader. */
  readonly peers: readonly PeerStatus[] | null;
};

/** The size that etcd's API and metrics report: the usage of the backend quota, or else the size on disk. */
export function dbSizeOf({ quota, databaseBytes, logBytes }: RunningStatus): number {
  return quota?.usedBytes ?? databaseBytes + logBytes;
}

export type StoreStatus = {
  /** The data format that the cluster has agreed on. */
  readonly format: number;
  readonly revision: number;
  readonly compactedRevision: number;
  /**
   * The IDs of the members whose data has diverged. The ID 0 means that no quorum agrees on which members are wrong.
   */
  readonly corruptMembers: readonly number[];
  /** Whether every call requires an authenticated user. */
  readonly isAuthEnabled: boolean;
  readonly authRevision: number;
  readonly hasUsers: boolean;
  readonly replication: Replication;
  /** Whether another cluster has replaced this one. */
  readonly isReplaced: boolean;
  readonly cache: Pick<CacheStats, 'neededBytes'> & { readonly capacityBytes: number; readonly holdsStore: boolean };
};

export type PeerStatus = Pick<PeerProgress, 'id' | 'match' | 'next' | 'state'> & {
  /** Milliseconds since the last message from this peer; null before the first. */
  readonly lastContactMs: number | null;
  readonly roundTripMs: number | null;
};

/** The membership, with additional details about each member. */
export type ShownMembership = Omit<Membership, 'members'> & { readonly members: readonly ShownMember[] };

export type ShownMember = MemberRecord & {
  /** Whether the member votes. In a joint configuration, the members of both voter sets do. */
  readonly isVoter: boolean;
  /** The member's client URL, or null until it has connected. */
  readonly clientUrl: string | null;
  /** Further advertised client URLs. Absent if there are none. */
  readonly otherClientUrls?: readonly string[];
  /** The client URLs from the last handshake, which may precede this member's restart. */
  readonly seenClientUrls?: readonly string[];
};

export function showMembership(
  membership: Membership,
  clientUrlOf: (id: number) => string | undefined,
  otherUrlsOf: (id: number) => readonly string[] | undefined = () => undefined,
  seenUrlsOf: (id: number) => readonly string[] | undefined = () => undefined,
): ShownMembership {
  const members = membership.members.map((member) => {
    const otherClientUrls = otherUrlsOf(member.id);
    const seenClientUrls = seenUrlsOf(member.id);
    return {
      ...member,
      isVoter: isVoter(membership, member.id),
      clientUrl: clientUrlOf(member.id) ?? null,
      ...(otherClientUrls && { otherClientUrls }),
      ...(seenClientUrls && { seenClientUrls }),
    };
  });
  return { ...membership, members };
}

/** Which peers the leader hears. The fields mean the same as in its status. */
export type LeaderView = {
  readonly memberId: MemberId;
  readonly uptimeSeconds: number;
  readonly peers: readonly {
    readonly id: MemberId;
    readonly lastContactMs: number | null;
    readonly roundTripMs: number | null;
  }[];
};

/** The status of a prefix on this member. `usage` is null until all keys are counted. */
export type PrefixStatus = {
  readonly limit: PrefixQuota;
  readonly usage: Usage | null;
  readonly puts: number;
  /** The number of writes that this member has rejected. */
  readonly refused: number;
};
