/** The status of a member, made of what it knows without asking anyone, and the membership as callers see it. */
import type { ParkedReason } from '../../client/types.ts';
import type { PeerProgress, Role } from '../raft/types.ts';
import type { BootstrapRecord } from '../storage/types.ts';
import { isVoter } from '../store/execute/membership.ts';
import type { Replication } from '../store/replication/state.ts';
import type { MemberRecord, Membership } from '../store/types.ts';

/** What a member tells of itself in every state. */
export type MemberStatus = ParkedStatus | RunningStatus;

type OwnStatus = {
  readonly name: string;
  /** Null until the data folder is read. */
  readonly incarnation: string | null;
  readonly peerAddress: string;
  readonly clientUrl: string;
  readonly version: string;
  /** The highest format that this build speaks. */
  readonly format: number;
  readonly uptimeSeconds: number;
  /** The cluster that the member belongs to, or has agreed to found. */
  readonly clusterId: string | null;
  /** The record that the cluster was founded with. */
  readonly founding: BootstrapRecord | null;
};

export type ParkedStatus = OwnStatus & {
  readonly state: 'Parked';
  readonly reason: ParkedReason;
  readonly message: string;
  /** The members that this one was told to form a cluster with, as long as it has no data. */
  readonly initialCluster: readonly string[] | null;
};

export type RunningStatus = OwnStatus & {
  readonly state: 'Joining' | 'Member';
  readonly memberId: number;
  readonly role: Role | 'Learner';
  readonly term: number;
  /** The leader's id; 0 when none is known. */
  readonly leader: number;
  readonly commit: number;
  readonly applied: number;
  readonly firstIndex: number;
  readonly lastIndex: number;
  /** The term of the entry at `lastIndex`. */
  readonly lastTerm: number;
  readonly databaseBytes: number;
  readonly logBytes: number;
  /** Whether growth is refused because the disk is almost full. */
  readonly isSpaceLow: boolean;
  /** Null before the first snapshot has arrived. */
  readonly store: StoreStatus | null;
  /** The membership as this member has applied it; null before it knows any. */
  readonly membership: ShownMembership | null;
  /** Whether the cluster would have no quorum without this member, as far as its connections tell. */
  readonly isQuorumCritical: boolean;
  /** What a leader knows of the other members; null where another member leads. */
  readonly peers: readonly PeerStatus[] | null;
};

export type StoreStatus = {
  /** The format that the cluster has agreed on. */
  readonly format: number;
  readonly revision: number;
  readonly compactedRevision: number;
  /** Ids of the members whose keys were found to differ; 0 when no quorum tells whose are wrong. */
  readonly corruptMembers: readonly number[];
  /** Whether every call needs a user. */
  readonly isAuthEnabled: boolean;
  readonly replication: Replication;
};

export type PeerStatus = Pick<PeerProgress, 'id' | 'match' | 'state'> & {
  /** Milliseconds since the last message from this peer; null before the first. */
  readonly lastContactMs: number | null;
  readonly roundTripMs: number | null;
};

/** The membership, with more about each member that callers ask for. */
export type ShownMembership = Omit<Membership, 'members'> & { readonly members: readonly ShownMember[] };

export type ShownMember = MemberRecord & {
  /** Whether the member votes; during a joint change, in either half. */
  readonly isVoter: boolean;
  /** The member's address for clients; null before it has connected. */
  readonly clientUrl: string | null;
};

export function showMembership(
  membership: Membership,
  clientUrlOf: (id: number) => string | undefined,
): ShownMembership {
  const members = membership.members.map((member) => ({
    ...member,
    isVoter: isVoter(membership, member.id),
    clientUrl: clientUrlOf(member.id) ?? null,
  }));
  return { ...membership, members };
}
