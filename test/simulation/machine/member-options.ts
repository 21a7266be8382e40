/** The driver's options in a simulated run. Small limits make log truncation, snapshots and rejections frequent. */
import type { MemberOptions } from '../../../node/server/api/options.ts';
import type { Plan } from '../plan.ts';
import type { LocalThresholds } from './thresholds.ts';

export function memberOptions(plan: Plan, local: LocalThresholds, name: string, address: string): MemberOptions {
  return {
    name,
    peerAddress: address,
    clientUrl: `http://${address}`,
    version: 'simulated',
    timing: {
      tickMs: plan.tickMs,
      heartbeatIntervalMs: plan.heartbeatIntervalMs,
      electionTimeoutMs: plan.electionTimeoutMs,
    },
    limits: {
      maxProposalsInFlight: 100,
      maxProposalBytesInFlight: 100_000,
      maxUncommittedBytes: 100_000,
      maxLogBytes: plan.maxLogBytes,
      logTailBytes: plan.logTailBytes,
      maxAwaitedLogBytes: 8 * plan.maxLogBytes,
      maxEntriesBytesPerMessage: 2_000,
      maxInflightMessages: 8,
      maxInflightBytes: 20_000,
      watcherQueueBytes: local.watcherQueueBytes,
      minFreeBytes: MIN_FREE_BYTES,
      resumeFreeBytes: 2 * MIN_FREE_BYTES,
      backendQuotaBytes: plan.backendQuotaBytes,
    },
    thresholds: { ...local, maxResultBytes: plan.maxResultBytes },
    admission: { budgetBytes: 1_000_000, maxOversizedBytes: 64_000_000, maxConnections: 1000 },
    exitsWhenRemoved: plan.runsAsEtcd,
    autoCompaction: plan.autoCompaction,
    forks: { listenMs: plan.listenMs, tokenHash: '' },
    scrubIntervalMs: 20 * plan.electionTimeoutMs,
    slowLeaderHandover: plan.slowLeaderHandover,
    stopTimeoutMs: 5 * plan.electionTimeoutMs,
  };
}

export const MIN_FREE_BYTES = 200_000;
