/** Derives the options of the Raft core and the store from the member's options, converting milliseconds to ticks. */
import type { MemberId, RaftOptions } from '../../raft/types.ts';
import { THRESHOLDS, type Thresholds } from '../../store/engine/index.ts';
import type { StoreOptions } from '../../store/store.ts';
import type { MemberOptions } from '../api/options.ts';

const MAX_COMMITTED_BYTES_PER_OUTPUT = 4 << 20;
/**
 * How long a log write may stall. The limit tolerates the latency spikes of a slow disk, but keeps a hung disk from
 * blocking the cluster (hashicorp/raft#503).
 */
const DISK_STALL_ELECTION_TIMEOUTS = 2;

/**
 * How long RocksDB writes may stall. The limit is higher than for the log, because RocksDB compaction can stall writes
 * for seconds. Such a stall affects all members, because they write the same data.
 */
const STATE_STALL_ELECTION_TIMEOUTS = 5;

export function diskStallMs({ timing }: MemberOptions): number {
  return DISK_STALL_ELECTION_TIMEOUTS * timing.electionTimeoutMs;
}

export function stateStallTicks({ timing }: MemberOptions): number {
  return STATE_STALL_ELECTION_TIMEOUTS * Math.ceil(timing.electionTimeoutMs / timing.tickMs);
}

export function raftOptions(
  id: MemberId,
  { timing, limits }: MemberOptions,
  random: () => number,
): Omit<RaftOptions, 'configurationAfter'> {
  const electionTicks = Math.ceil(timing.electionTimeoutMs / timing.tickMs);
  return {
    id,
    electionTicks,
    heartbeatTicks: Math.ceil(timing.heartbeatIntervalMs / timing.tickMs),
    diskStallTicks: DISK_STALL_ELECTION_TIMEOUTS * electionTicks,
    maxEntriesBytesPerMessage: limits.maxEntriesBytesPerMessage,
    maxInflightMessages: limits.maxInflightMessages,
    maxInflightBytes: limits.maxInflightBytes,
    maxUncommittedBytes: limits.maxUncommittedBytes,
    maxUnappliedBytes: limits.maxUncommittedBytes,
    maxCommittedBytesPerOutput: MAX_COMMITTED_BYTES_PER_OUTPUT,
    random,
  };
}

export function storeOptions(options: MemberOptions): StoreOptions {
  const { limits, thresholds } = options;
  const tracksSize = limits.backendQuotaBytes !== null;
  return {
    ...thresholds,
    maxQueuedBytesPerWatch: limits.watcherQueueBytes,
    tracksSize,
    readCacheBytes: readCacheBytes(options),
    replacedSizesBytes: replacedSizesBytes(options),
    smallLeases: smallLeaseLimits(options),
  };
}

/** @param limitBytes the most that the process can spare */
export function cacheCapacityBytes({ thresholds, limits }: MemberOptions, limitBytes: number): number {
  return Math.min(limits.cacheBytes ?? thresholds?.rangeCacheBytes ?? THRESHOLDS.rangeCacheBytes, limitBytes);
}

/** The part of the memory budget that the store's small caches take. The range cache is outside that budget. */
export function budgetedCacheBytes(options: MemberOptions): number {
  return readCacheBytes(options) + replacedSizesBytes(options) + smallLeaseLimits(options).maxBytes;
}

const READ_CACHE_SHARE = 1 / 16;

function readCacheBytes({ thresholds, admission }: MemberOptions): number {
  const maxBytes = thresholds?.readCacheBytes ?? THRESHOLDS.readCacheBytes;
  return Math.min(maxBytes, Math.floor(admission.budgetBytes * READ_CACHE_SHARE));
}

const SMALL_LEASES_SHARE = 1 / 64;

function smallLeaseLimits({ thresholds, admission }: MemberOptions): Thresholds['smallLeases'] {
  const limits = thresholds?.smallLeases ?? THRESHOLDS.smallLeases;
  return { ...limits, maxBytes: Math.min(limits.maxBytes, Math.floor(admission.budgetBytes * SMALL_LEASES_SHARE)) };
}

const REPLACED_SIZES_SHARE = 1 / 64;
/** Enough for the ten minutes of history that kube-apiserver keeps, at 400 writes per second. */
const MAX_REPLACED_SIZES_BYTES = 4 << 20;

/** The memory of store/memory/replaced-sizes.ts. */
function replacedSizesBytes({ limits, admission }: MemberOptions): number {
  if (limits.backendQuotaBytes === null) return 0;
  return Math.min(MAX_REPLACED_SIZES_BYTES, Math.floor(admission.budgetBytes * REPLACED_SIZES_SHARE));
}
