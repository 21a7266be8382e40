/**
 * Estimates the round-trip time to each peer without load. A busy process or link also delays pings, but that delay
 * would follow the leadership. An estimate therefore rises only in a quiet round.
 */
import type { MemberId } from '../../raft/types.ts';
import type { PeerState } from '../../transport/types.ts';
import type { Delays } from './handover-policy.ts';

type Link = Pick<PeerState, 'id' | 'leastRoundTripMs' | 'bytesSent' | 'bytesReceived'>;

/** The limits of a quiet round. The traffic is 1 Mbit/s, to and from all peers together. */
const QUIET = { cpuShare: 0.25, waitMs: 1, bytesPerMs: 125 };

export class DistanceMeter {
  readonly #roundMs: number;
  #totalBytes = 0;
  #roundTripsMs = new Map<MemberId, number>();

  constructor(roundMs: number) {
    this.#roundMs = roundMs;
  }

  /** An estimate outlives its connection, because the peer may reconnect under load. */
  get roundTripsMs(): ReadonlyMap<MemberId, number> {
    return this.#roundTripsMs;
  }

  endRound(links: readonly Link[], { cpuShare, pauseMs, busyMs }: Delays): void {
    const totalBytes = links.reduce((sum, { bytesSent, bytesReceived }) => sum + bytesSent + bytesReceived, 0);
    // The total falls when a peer is removed.
    const bytesPerMs = Math.abs(totalBytes - this.#totalBytes) / this.#roundMs;
    const isQuiet = cpuShare < QUIET.cpuShare && pauseMs + busyMs < QUIET.waitMs && bytesPerMs < QUIET.bytesPerMs;
    const previous = this.#roundTripsMs;
    this.#totalBytes = totalBytes;
    this.#roundTripsMs = new Map();
    for (const { id, leastRoundTripMs: sampleMs } of links) {
      const knownMs = previous.get(id) ?? sampleMs;
      if (knownMs === null) continue;
      const latestMs = sampleMs ?? knownMs;
      this.#roundTripsMs.set(id, isQuiet ? latestMs : Math.min(latestMs, knownMs));
    }
  }
}
