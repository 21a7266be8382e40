/**
 * The peer network over TCP or TLS. It manages the links to other members and reports their events to the server
 * (node/server).
 */

import { TokenBucket } from '../../platform/runtime/token-bucket.ts';
import type { MemberId } from '../raft/types.ts';
import type { Connection } from './connections/connection.ts';
import { type DialAttempt, dial } from './connections/dial.ts';
import { type Roster, refuseCaller } from './connections/handshake.ts';
import { Listener } from './connections/listener.ts';
import type { TcpNetworkOptions } from './options.ts';
import { SnapshotIntake } from './snapshots/snapshot-receiver.ts';
import { SnapshotTransfer } from './snapshots/snapshot-sender.ts';
import { PeerLink, unknownPeer } from './streams/peer-link.ts';
import type {
  Expected,
  Hello,
  Network,
  NetworkEvents,
  Peer,
  PeerFrame,
  PeerState,
  RefusedHandshake,
  SnapshotOffer,
} from './types.ts';
import type { Purpose } from './wire/handshake-frames.ts';

/**
 * How many peers that are not in this member's membership may be connected at once. A lagging member may see a few;
 * more indicate a misconfiguration.
 */
const MAX_UNKNOWN_PEERS = 16;
const STOPPING = 'this member is stopping';

export interface TcpNetwork extends Network {
  /** The listen address as host:port. Available after `start`. */
  address(): string;
}

export function createTcpNetwork(options: TcpNetworkOptions): TcpNetwork {
  return new SocketNetwork(options);
}

const addressesOf = ({ address, otherAddresses = [] }: Peer): string => [address, ...otherAddresses].join();

type Running = {
  readonly hello: Hello;
  readonly events: NetworkEvents;
  readonly listener: Listener;
  readonly intake: SnapshotIntake;
};

class SocketNetwork implements TcpNetwork {
  readonly #options: TcpNetworkOptions;
  readonly #bucket: TokenBucket;
  readonly #links = new Map<MemberId, PeerLink>();
  readonly #transfers = new Map<MemberId, SnapshotTransfer>();
  readonly #probes = new Map<string, DialAttempt>();
  #running: Running | null = null;
  #listed: readonly Peer[] | null = null;
  #lastMemberId: MemberId = 0;
  #ticker: { cancel(): void } | null = null;

  constructor(options: TcpNetworkOptions) {
    this.#options = options;
    const perSecond = options.snapshotBytesPerSecond;
    this.#bucket = new TokenBucket({ perSecond, burst: perSecond / 10 });
  }

  async start(own: Hello, events: NetworkEvents): Promise<void> {
    const hello: Hello = this.#options.tls !== null && this.#options.isPlaintext ? { ...own, isPlaintext: true } : own;
    const listener = new Listener(this.#options, {
      own: hello,
      refuse: (theirs, expected) => this.#refuse(theirs, expected),
      accepted: (connection, theirs, purpose) => this.#accepted(connection, theirs, purpose),
      refused: (address, refusal) => events.refused(address, refusal, 'Theirs'),
    });
    this.#running = { hello, events, listener, intake: new SnapshotIntake(events, this.#options.log) };
    await this.#options.inquiries?.releasePort();
    await listener.listen();
    this.#tick();
    if (this.#listed !== null) this.#link();
  }

  setPeers(peers: readonly Peer[], lastMemberId: MemberId): void {
    this.#listed = peers;
    this.#lastMemberId = lastMemberId;
    if (this.#ticker !== null) this.#link();
  }

  send(to: MemberId, frame: PeerFrame, isUrgent = false): void {
    this.#links.get(to)?.send(frame, isUrgent);
  }

  async sendSnapshot(
    to: MemberId,
    offer: SnapshotOffer,
    chunks: (from: number) => AsyncIterable<Uint8Array>,
  ): Promise<void> {
    const link = this.#links.get(to);
    if (this.#running === null || link === undefined) throw new Error(`member ${to} is not a peer of this one`);
    if (this.#transfers.has(to)) throw new Error(`a snapshot is already being sent to member ${to}`);
    const { hello } = this.#running;
    const transfer = new SnapshotTransfer(this.#options, hello, link.dialed, link.traffic, this.#bucket, offer, chunks);
    this.#transfers.set(to, transfer);
    try {
      await transfer.run();
    } finally {
      this.#transfers.delete(to);
    }
  }

  probe(peer: Peer & Expected, refused: (refusal: RefusedHandshake) => void): void {
    if (this.#ticker === null || this.#probes.has(peer.address)) return;
    const attempt = dial(this.#options, this.#running!.hello, peer, 'Stream', {
      connected: (connection) => {
        this.#probes.delete(peer.address);
        connection.close({ reason: 'the probe is complete', refusal: null });
      },
      failed: (_reason, refusal) => {
        this.#probes.delete(peer.address);
        if (refusal !== null) refused(refusal);
      },
    });
    this.#probes.set(peer.address, attempt);
  }

  peers(): readonly PeerState[] {
    return [...this.#links.values()].map((link) => link.state());
  }

  address(): string {
    if (this.#running === null) throw new Error('the network is not started');
    return this.#running.listener.address();
  }

  async close(): Promise<void> {
    if (this.#running === null) return;
    const { listener, intake } = this.#running;
    this.#ticker?.cancel();
    this.#ticker = null;
    for (const probe of this.#probes.values()) probe.cancel();
    for (const transfer of this.#transfers.values()) transfer.stop(STOPPING);
    const closing = [...this.#links.values()].map((link) => link.close(STOPPING, null));
    this.#links.clear();
    await Promise.all([...closing, intake.stopAll(STOPPING), listener.close()]);
  }

  /** Opens links to new members in the list, and closes those to members that are no longer in it. */
  #link(): void {
    const { hello, events } = this.#running!;
    const listed = new Map((this.#listed ?? []).map((peer) => [peer.id, peer]));
    listed.delete(hello.memberId);
    for (const [id, link] of this.#links) {
      const peer = listed.get(id);
      if (peer !== undefined ? peer.incarnation !== link.peer.incarnation : link.isListed || id <= this.#lastMemberId) {
        this.#drop(id, link, hello);
      } else if (peer !== undefined) {
        link.isListed = true;
        if (addressesOf(peer) !== addressesOf(link.peer)) link.changeAddress(peer);
      }
    }
    for (const [id, peer] of listed) {
      if (!this.#links.has(id)) this.#links.set(id, new PeerLink(this.#options, hello, events, peer, true));
    }
  }

  #drop(id: MemberId, link: PeerLink, own: Hello): void {
    const isRemoved = id <= this.#lastMemberId;
    const reason = isRemoved
      ? `member ${id} was removed from cluster ${own.clusterId}`
      : `member ${id} is not in the membership`;
    this.#links.delete(id);
    this.#transfers.get(id)?.stop(reason);
    this.#running!.intake.stop(id, reason);
    void link.close(reason, isRemoved ? { code: 'Removed', message: reason } : null);
  }

  #refuse(theirs: Hello, expected: Expected): RefusedHandshake | null {
    const { hello, events } = this.#running!;
    return refuseCaller(hello, this.#roster(theirs.memberId), theirs, expected, events.forks);
  }

  #roster(caller: MemberId): Roster {
    // There are no links before the start completes or after the close begins, so every caller would seem removed.
    if (this.#listed === null || this.#ticker === null) return null;
    let unknownPeers = 0;
    const incarnations = new Map<MemberId, string>();
    for (const [id, link] of this.#links) {
      incarnations.set(id, link.peer.incarnation);
      if (!link.isListed) unknownPeers += 1;
    }
    return {
      incarnations,
      lastMemberId: this.#lastMemberId,
      mayAcceptUnknownPeers: unknownPeers < MAX_UNKNOWN_PEERS,
      reached: this.#links.get(caller)?.reached,
    };
  }

  #accepted(connection: Connection, theirs: Hello, purpose: Purpose): void {
    const { hello, events, intake } = this.#running!;
    const id = theirs.memberId;
    let link = this.#links.get(id);
    if (purpose === 'Snapshot') {
      intake.accept(connection, id, link?.traffic ?? { bytesSent: 0, bytesReceived: 0 });
      return;
    }
    if (purpose === 'Express') {
      if (!link?.acceptUrgent(connection, theirs)) connection.close({ reason: 'its stream has ended', refusal: null });
      return;
    }
    if (link === undefined) {
      link = new PeerLink(this.#options, hello, events, unknownPeer(theirs), false);
      this.#links.set(id, link);
    }
    const current = link;
    current.accept(connection, theirs, () => this.#forgetUnknownPeer(id, current));
  }

  /**
   * Drops the link to an unknown peer whose stream has ended. An unlisted member is served only while it is connected.
   */
  #forgetUnknownPeer(id: MemberId, link: PeerLink): void {
    if (link.isListed || this.#links.get(id) !== link) return;
    this.#links.delete(id);
    void link.close("the peer is not in this member's membership", null);
  }

  /** Checks the liveness of all connections with a single timer. */
  #tick(): void {
    this.#ticker = this.#options.clock.after(this.#options.keepAliveMs, () => {
      for (const link of this.#links.values()) link.tick();
      for (const transfer of this.#transfers.values()) transfer.tick();
      this.#running!.intake.tick();
      this.#tick();
    });
  }
}
