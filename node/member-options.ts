/** Makes the driver's options from the user's settings. */
import type { Addresses } from './addresses.ts';
import type { Config } from './config/config.ts';
import { containerMemoryBytes } from './process/container-memory.ts';
import type { MemberOptions } from './server/options.ts';

/**
 * How many ticks of the core make a heartbeat: more count timeouts more finely, but each tick wakes a sleeping
 * processor, which is most of what an idle member costs.
 */
const TICKS_PER_HEARTBEAT = 4;
const MIN_TICK_MS = 2;
const MAX_BUFFERED_RESPONSE_BYTES = 256 << 20;
/**
 * The share of a container's memory that held answers may take: each of their bytes costs about one and a half, and
 * V8's heap may take half of the memory.
 */
const BUFFERED_RESPONSES_SHARE = 1 / 8;
/** A store of 10 GB takes 160 s to arrive, in which 4,000 small writes a second make this much. */
const MOST_AWAITED_LOG_BYTES = 256 << 20;
const AWAITED_LOG_SHARE = 1 / 8;

export function memberOptions(config: Config, addresses: Addresses, version: string): MemberOptions {
  const initialCluster = toldToFormWith(addresses);
  return {
    ...(initialCluster === null ? {} : { initialCluster }),
    name: addresses.name,
    peerAddress: addresses.advertisePeer,
    clientUrl: addresses.advertiseClientUrl,
    version,
    timing: {
      tickMs: Math.max(MIN_TICK_MS, config.heartbeatIntervalMs / TICKS_PER_HEARTBEAT),
      heartbeatIntervalMs: config.heartbeatIntervalMs,
      electionTimeoutMs: config.electionTimeoutMs,
    },
    limits: {
      // A setting has the same name here, so that a new limit of the driver needs no line of its own.
      ...config,
      maxBufferedResponseBytes: Math.min(
        MAX_BUFFERED_RESPONSE_BYTES,
        containerMemoryBytes() * BUFFERED_RESPONSES_SHARE,
      ),
      maxAwaitedLogBytes: Math.min(MOST_AWAITED_LOG_BYTES, containerMemoryBytes() * AWAITED_LOG_SHARE),
    },
    historyRetentionMs: config.historyRetentionMs,
    stopTimeoutMs: config.stopTimeoutMs,
  };
}

function toldToFormWith({ formation }: Addresses): string[] | null {
  switch (formation.kind) {
    case 'InitialCluster':
      return formation.members.map(({ name, url }) => `${name}=${url}`).sort();
    case 'Expect':
      return [...formation.urls].sort();
    case 'Wait':
    case 'Join':
      return null;
  }
}
