/** Options and dependencies of the peer network. */

import type { Clock } from '../../platform/runtime/clock.ts';
import type { Log } from '../../platform/runtime/log.ts';
import type { HostPort } from './address.ts';
import type { ReloadingTls } from './tls/tls.ts';

/** Serves inquiries (inquiry.ts). */
export interface InquiryHandler {
  respond(question: unknown): Promise<unknown>;
  /** Called before the network listens, because the handler uses the peer port while the member has no cluster. */
  releasePort(): Promise<void>;
}

/** Port 0 selects a free port. `isPlaintext` exempts the address from TLS. */
export type ListenAddress = (HostPort | { readonly path: string }) & { readonly isPlaintext?: boolean };

export type TcpNetworkOptions = {
  readonly listen: ListenAddress;
  /** Further listen addresses. */
  readonly alsoListen?: readonly ListenAddress[];
  /** Null means plain TCP, which trusts the claimed identity of any caller that can reach the port. */
  readonly tls: ReloadingTls | null;
  /** Whether this member advertises a URL without TLS. It then uses `tls` only for peers that require it. */
  readonly isPlaintext?: boolean;
  /** Whether to use TLS for inquiries, by peer address, in a cluster that is partly changed to TLS. */
  readonly inquiresWithTls?: ReadonlyMap<string, boolean>;
  /** Whether peer addresses are the paths of Unix sockets. */
  readonly usesUnixSockets?: boolean;
  /** The local address of outgoing connections. */
  readonly sourceAddress?: string | undefined;
  /** Maximum queued bytes per peer. Further frames are dropped. */
  readonly sendQueueLimitBytes: number;
  /** Maximum frame size in either direction. Each snapshot chunk is one frame. */
  readonly maxFrameBytes: number;
  /** The combined rate limit for all outgoing snapshots; Infinity for no limit. */
  readonly snapshotBytesPerSecond: number;
  /** Bounds of the reconnect backoff. */
  readonly reconnect: { readonly minMs: number; readonly maxMs: number };
  /** Maximum time from the start of the TCP connection to the end of the handshake. */
  readonly handshakeTimeoutMs: number;
  /** Interval between pings. A connection that receives no data for five intervals is closed. */
  readonly keepAliveMs: number;
  readonly clock: Clock;
  /** Returns uniform random numbers in [0, 1). */
  readonly random: () => number;
  readonly log: Log;
  /** If absent, inquiries are rejected. */
  readonly inquiries?: InquiryHandler | undefined;
};
