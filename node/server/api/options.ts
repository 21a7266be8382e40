/** The options of a member, which `node/config` derives from the user's settings. */

import type { AdmissionLimits } from '../../admission/admission-limits.ts';
import type { Thresholds } from '../../store/engine/index.ts';
import type { PeerState } from '../../transport/types.ts';

export type MemberOptions = {
  readonly name: string;
  readonly peerAddress: string;
  readonly clientUrl: string;
  /** Further advertised client URLs. Absent if there are none. */
  readonly otherClientUrls?: readonly string[];
  readonly version: string;
  readonly seenClientUrls?: ClientUrlRecord;
  /** Whether the member stops as soon as its peers report its removal, because its process then exits. */
  readonly exitsWhenRemoved?: boolean;
  /**
   * The configured initial members, each as `NAME=CLIENT_URL` or a URL, sorted. The other members can see this list and
   * must have the same one.
   */
  readonly initialCluster?: readonly string[];
  /** What the user must do to give an empty member a cluster. Absent if the member or the operator does that. */
  readonly bootstrapAdvice?: string;
  readonly timing: {
    readonly tickMs: number;
    readonly heartbeatIntervalMs: number;
    readonly electionTimeoutMs: number;
  };
  readonly limits: {
    readonly maxProposalsInFlight: number;
    readonly maxProposalBytesInFlight: number;
    readonly maxUncommittedBytes: number;
    /** The log is truncated when it exceeds this size. */
    readonly maxLogBytes: number;
    /** The size of the tail that truncation keeps for slow followers. */
    readonly logTailBytes: number;
    /**
     * The maximum log size while the log is kept for a follower that is receiving a snapshot or would need a large one.
     */
    readonly maxAwaitedLogBytes: number;
    readonly maxEntriesBytesPerMessage: number;
    readonly maxInflightMessages: number;
    readonly maxInflightBytes: number;
    readonly watcherQueueBytes: number;
    readonly minFreeBytes: number;
    readonly resumeFreeBytes: number;
    /** The size at which this member raises the NOSPACE alarm (write-admission/backend-quota.ts), or null for no quota. */
    readonly backendQuotaBytes: number | null;
    /** The largest capacity of the range cache, if `--cache-size` is set. */
    readonly cacheBytes?: number | null;
  };
  /** Only tests override the store's thresholds. */
  readonly thresholds?: Partial<Thresholds>;
  readonly admission: AdmissionLimits;
  readonly autoCompaction: CompactionPolicy;
  readonly forks: {
    /** How long a new single-member cluster waits for calls from an existing cluster (forks/fork-guard.ts). */
    readonly listenMs: number;
    /** The hash of `--initial-cluster-token`. Clusters with different tokens are unrelated. */
    readonly tokenHash: string;
  };
  /** The interval between scrubs (disk/scrubber.ts). */
  readonly scrubIntervalMs: number;
  /** Whether a leader that is the bottleneck transfers its leadership (leader/handover.ts). */
  readonly slowLeaderHandover: 'on' | 'off';
  /** Whether the process is about to stop. */
  readonly isDraining?: () => boolean;
  /** The time limit for a graceful shutdown. */
  readonly stopTimeoutMs: number;
};

export type CompactionPolicy =
  | { readonly kind: 'Off' }
  | { readonly kind: 'Periodic'; readonly retentionMs: number; readonly intervalMs: number }
  | { readonly kind: 'Revision'; readonly revisions: number; readonly intervalMs: number };

/** The client URLs that the peers last advertised. They outlast a restart (peers/seen-client-urls.ts). */
export type ClientUrlRecord = {
  of(id: number): readonly string[] | undefined;
  update(peers: readonly PeerState[]): Promise<void>;
};
