/** The operator's calls to members. `http-members.ts` implements them over HTTP, and the simulation in memory. */

import type {
  ApiAddMember,
  ApiAddMemberResponse,
  ApiBootstrap,
  ApiCluster,
  ApiConfigResponse,
  ApiExpected,
  ApiJoin,
  ApiRecover,
  ApiReplaceVoters,
} from '../../client/api/membership.ts';
import type { ApiReplicationChange } from '../../client/api/replication.ts';
import type { ApiStatus } from '../../client/api/status.ts';
import type { Users } from './users.ts';

/**
 * The members of one cluster, by pod name. A call that takes `names` tries the members in turn, and any of them can
 * forward it to the leader. Every call has a deadline. Unless noted otherwise, a failed call throws the client's
 * `QuorateError`, with a code from docs/reference/http-api.md or from the client itself.
 */
export interface Members {
  status(name: string): Promise<ApiStatus>;
  /**
   * Whether the member is alive but still opening its data. In that state, only its health port responds. Never
   * rejects.
   */
  isOpening(name: string): Promise<boolean>;
  /** Reads the Raft configuration (the list of members) linearizably, which needs a quorum. */
  cluster(names: readonly string[]): Promise<ApiCluster>;
  bootstrap(name: string, record: ApiBootstrap): Promise<ApiBootstrap>;
  join(name: string, record: ApiJoin): Promise<void>;
  recover(name: string, record: ApiRecover): Promise<void>;
  addMember(names: readonly string[], member: ApiAddMember): Promise<ApiAddMemberResponse>;
  promote(names: readonly string[], id: number, expected: ApiExpected): Promise<ApiConfigResponse>;
  remove(names: readonly string[], id: number, expected: ApiExpected): Promise<ApiConfigResponse>;
  replaceVoters(names: readonly string[], target: ApiReplaceVoters): Promise<ApiConfigResponse>;
  /**
   * Call this before stopping all members. For the next minute, this member's preStop hook does not wait until the
   * other members have a quorum without it.
   */
  stopTogether(name: string): Promise<void>;
  /**
   * Makes the member unready for ten seconds. Services stop routing to it, and it moves its clients to other
   * members. Never rejects, because a member can be removed without this step, although less gracefully.
   */
  leaveServices(name: string): Promise<void>;
  /**
   * Reports that a quorum serves without this member. For the next ten seconds, the member moves its clients if it is
   * cut off, stalled or parked.
   */
  quorumElsewhere(name: string): Promise<void>;
  transferLeader(names: readonly string[], to: number): Promise<void>;
  /** Skips ahead to the revision and compacts the history, unless the cluster has reached it. */
  raiseRevision(names: readonly string[], revision: number): Promise<void>;
  changeReplication(names: readonly string[], change: ApiReplicationChange): Promise<void>;
  users(names: readonly string[]): Users;
}
