/** Builds a member's options from the user's configuration. */

import { hash } from 'node:crypto';
import { memoryLimit } from '../../platform/process/memory-limit.ts';
import { admissionLimits } from '../admission/admission-limits.ts';
import type { Config } from '../config/config.ts';
import type { MemberOptions } from '../server/api/options.ts';
import type { Addresses } from './addresses.ts';
import { bootstrapAdvice } from './bootstrap-advice.ts';
import { processResources } from './process-resources.ts';

/**
 * Raft ticks per heartbeat. More ticks give finer timeouts, but each one wakes the CPU, which is most of an idle
 * member's cost.
 */
const TICKS_PER_HEARTBEAT = 4;
const MIN_TICK_MS = 2;
/**
 * How much log to retain during a snapshot transfer. A 10 GB store takes 160 s to transfer, and at 4,000 small writes
 * per second the log grows by this much in that time.
 */
const MAX_AWAITED_LOG_BYTES = 256 << 20;
const AWAITED_LOG_SHARE = 1 / 8;
/** The backoff between attempts to connect to a peer. */
export const RECONNECT = { minMs: 20, maxMs: 400 } as const;

export function memberOptions(config: Config, addresses: Addresses, version: string): MemberOptions {
  const initialCluster = configuredInitialCluster(addresses);
  const resources = processResources(memoryLimit(config.memoryLimitBytes).bytes);
  const advice = bootstrapAdvice(config, addresses);
  return {
    ...(advice !== null && { bootstrapAdvice: advice }),
    ...(initialCluster === null ? {} : { initialCluster }),
    name: addresses.name,
    peerAddress: addresses.advertisePeer,
    clientUrl: addresses.advertiseClientUrl,
    ...(config.otherClientUrls.length > 0 && { otherClientUrls: config.otherClientUrls }),
    version,
    exitsWhenRemoved: config.membership.exitWhenRemoved,
    timing: {
      tickMs: Math.max(MIN_TICK_MS, config.heartbeatIntervalMs / TICKS_PER_HEARTBEAT),
      heartbeatIntervalMs: config.heartbeatIntervalMs,
      electionTimeoutMs: config.electionTimeoutMs,
    },
    limits: {
      // Each limit has the same name in `Config` and `MemberOptions`, so a new limit needs no change here.
      ...config,
      maxAwaitedLogBytes: Math.min(MAX_AWAITED_LOG_BYTES, resources.memoryBytes * AWAITED_LOG_SHARE),
    },
    admission: admissionLimits(resources, config.clientTls !== null),
    autoCompaction: config.autoCompaction,
    forks: forkOptions(addresses),
    scrubIntervalMs: config.scrubIntervalMs,
    slowLeaderHandover: config.slowLeaderHandover,
    stopTimeoutMs: config.stopTimeoutMs,
  };
}

function forkOptions({ bootstrapMode, advertisePeer }: Addresses): MemberOptions['forks'] {
  // Only a member that bootstraps from its own flags can do so by accident. A development server has no peers.
  const mayStartAtOnce = bootstrapMode.kind === 'Wait' || advertisePeer.startsWith('localhost:');
  return {
    listenMs: mayStartAtOnce ? 0 : 1.5 * RECONNECT.maxMs,
    tokenHash: hash('sha256', bootstrapMode.kind === 'Peers' ? bootstrapMode.token : ''),
  };
}

function configuredInitialCluster({ bootstrapMode }: Addresses): string[] | null {
  switch (bootstrapMode.kind) {
    case 'InitialCluster':
      return bootstrapMode.members.map(({ name, url }) => `${name}=${url}`).sort();
    case 'Expect':
      return [...bootstrapMode.urls].sort();
    case 'Wait':
    case 'Peers':
    case 'Join':
      return null;
  }
}
