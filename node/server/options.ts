/** The options of a driver; `node/config` makes them from the user's settings. */

import type { BlockSizes } from '../store/rows/key-blocks.ts';
import type { CacheLimits } from '../store/rows/version-cache.ts';
import type { BatchLimits } from '../store/watch/queued-batch.ts';

export type MemberOptions = {
  readonly name: string;
  readonly peerAddress: string;
  readonly clientUrl: string;
  readonly version: string;
  /**
   * The members that this one was told to form a cluster with: `NAME=CLIENT_URL` or the URL of each, sorted. The others
   * see this list, and must have the same.
   */
  readonly initialCluster?: readonly string[];
  readonly timing: {
    readonly tickMs: number;
    readonly heartbeatIntervalMs: number;
    readonly electionTimeoutMs: number;
  };
  readonly limits: {
    readonly maxProposalsInFlight: number;
    readonly maxProposalBytesInFlight: number;
    readonly maxUncommittedBytes: number;
    /** The log is cut when it holds more bytes than this. */
    readonly maxLogBytes: number;
    /** How many bytes of the log a cut leaves for slow followers. */
    readonly logTailBytes: number;
    /** How long the log may become for a follower that gets a snapshot, or would need one of a large store. */
    readonly maxAwaitedLogBytes: number;
    readonly maxEntriesBytesPerMessage: number;
    readonly maxInflightMessages: number;
    readonly maxInflightBytes: number;
    readonly watcherQueueBytes: number;
    /** How much of a revision a watch is given at once; the store's own choice where this is left out. */
    readonly watchBatch?: BatchLimits | undefined;
    /** How many of the newest versions a store keeps in memory; the store's own choice where this is left out. */
    readonly recentVersions?: CacheLimits | undefined;
    /** How many keys a store counts together; the store's own choice where this is left out. */
    readonly blockSizes?: BlockSizes | undefined;
    /** From how many keys on a store deletes in pieces; the store's own choice where this is left out. */
    readonly maxHeldEvents?: number | undefined;
    /** How many bytes of answers may wait for clients to read them, over all connections. */
    readonly maxBufferedResponseBytes: number;
    readonly minFreeBytes: number;
    readonly resumeFreeBytes: number;
  };
  /** History older than this is compacted by the leader; 0 keeps all. */
  readonly historyRetentionMs: number;
  /** How long a clean stop may take. */
  readonly stopTimeoutMs: number;
};
