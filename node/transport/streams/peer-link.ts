/** The link to one peer: the outgoing stream, the incoming stream, and their traffic counters. */
import { RateLimitedLog } from '../../../platform/runtime/rate-limited-log.ts';
import type { Connection, ConnectionEnd, Traffic } from '../connections/connection.ts';
import type { TcpNetworkOptions } from '../options.ts';
import type { Hello, NetworkEvents, Peer, PeerFrame, PeerState, RefusedHandshake } from '../types.ts';
import { writeFrame } from '../wire/frames.ts';
import { IncomingStream } from './incoming-stream.ts';
import { OutgoingStream } from './outgoing-stream.ts';
import { splitByUrgency } from './urgency.ts';

/** The same threshold as etcd's. */
const MAX_CLOCK_SKEW_MS = 1000;

export class PeerLink {
  /** Whether the peer is in the member list. An unknown peer has a link only because it connected to this member. */
  isListed: boolean;
  readonly traffic: Traffic = { bytesSent: 0, bytesReceived: 0 };
  readonly #options: TcpNetworkOptions;
  readonly #own: Hello;
  readonly #events: NetworkEvents;
  readonly #skewLog: RateLimitedLog;
  readonly #outgoing: OutgoingStream;
  #peer: Peer;
  #incoming: IncomingStream | null = null;
  #hello: Hello | null = null;
  #messagesSent = 0;
  #messagesReceived = 0;
  #messagesDropped = 0;

  constructor(options: TcpNetworkOptions, own: Hello, events: NetworkEvents, peer: Peer, isListed: boolean) {
    this.#options = options;
    this.#own = own;
    this.#events = events;
    this.#peer = peer;
    this.isListed = isListed;
    this.#skewLog = new RateLimitedLog((line) => options.log('warn', 'clock_skew', line), options.clock);
    this.#outgoing = this.#connect();
  }

  get peer(): Peer {
    return this.#peer;
  }

  /**
   * The peer as the outgoing stream reaches it, for further connections. The stream can outlast its address, so the
   * listed one is the alternative.
   */
  get dialed(): Peer {
    const { address, usesTls } = this.#outgoing;
    const otherAddresses = address === this.#peer.address ? [] : [this.#peer.address];
    return { ...this.#peer, address, otherAddresses, usesTls };
  }

  get reached(): Hello | undefined {
    return this.#outgoing.reached;
  }

  send(frame: PeerFrame, isUrgent: boolean): void {
    const count = this.#count(frame);
    const connection = this.#outgoing.connection;
    if (connection === null || connection.queuedBytes >= this.#options.sendQueueLimitBytes) {
      this.#messagesDropped += count;
      return;
    }
    if (frame.kind === 'Raft') {
      for (const { from, to, kind } of frame.messages) {
        if (from === this.#own.memberId && to === this.#peer.id) continue;
        throw new Error(
          `${kind} from member ${from} to ${to} on the stream from ${this.#own.memberId} to ${this.#peer.id}`,
        );
      }
    }
    const leftOut = connection.isCongested
      ? this.#writeByUrgency(connection, frame, isUrgent)
      : writeFrame(connection.writer, frame);
    this.#messagesSent += count - leftOut;
    this.#messagesDropped += leftOut;
    if (leftOut > 0) {
      const { maxFrameBytes } = this.#options;
      this.#options.log('warn', 'frame_too_large', {
        peer: this.#peer.id,
        kind: frame.kind,
        limitBytes: maxFrameBytes,
      });
    }
    connection.flushSoon();
  }

  /** Accepts an incoming stream. It replaces any earlier stream, which may have ended without this member noticing. */
  accept(connection: Connection, hello: Hello, incomingEnded: () => void): void {
    this.#hello = hello;
    void this.#incoming?.close({ reason: 'replaced by a newer stream', refusal: null });
    this.#incoming = new IncomingStream(connection, hello, this.#own.memberId, this.traffic, {
      frame: (frame) => {
        this.#messagesReceived += this.#count(frame);
        this.#events.frame(this.#peer.id, frame);
      },
      receiving: () => this.#events.receiving(this.#peer.id),
      ended: (end) => {
        this.#incoming = null;
        this.#ended(end);
        incomingEnded();
      },
    });
    this.#outgoing.reconnectNow(connection.remoteHost, hello.peerAddress);
  }

  /** Returns false if the calling process has no stream, to which its sequence numbers would refer. */
  acceptUrgent(connection: Connection, hello: Hello): boolean {
    if (this.#incoming === null || this.#incoming.hello.runId !== hello.runId) return false;
    this.#incoming.acceptUrgent(connection);
    return true;
  }

  changeAddress(peer: Peer): void {
    this.#peer = peer;
    this.#outgoing.changeAddress(peer, (this.#incoming?.hello ?? this.reached)?.peerAddress ?? null);
  }

  /** Closes both streams. Resolves when the peer has received the goodbye frames, or after a timeout. */
  async close(reason: string, refusal: RefusedHandshake | null): Promise<void> {
    const incoming = this.#incoming;
    this.#incoming = null;
    await Promise.all([incoming?.close({ reason, refusal }), this.#outgoing.stop(reason, refusal)]);
  }

  tick(): void {
    this.#incoming?.tick();
    this.#outgoing.connection?.tick();
    this.#outgoing.urgentSender?.tick();
    const skewMs = this.#outgoing.connection?.clockSkewMs ?? 0;
    if (Math.abs(skewMs) > MAX_CLOCK_SKEW_MS) {
      this.#skewLog.log('', () => ({ peer: this.#peer.id, peer_ahead_ms: Math.round(skewMs) }));
    }
  }

  state(): PeerState {
    const connection = this.#outgoing.connection;
    return {
      id: this.#peer.id,
      isConnected: connection !== null,
      hello: this.#hello,
      roundTripMs: connection?.roundTripMs ?? null,
      leastRoundTripMs: connection?.leastRoundTripMs ?? null,
      clockSkewMs: connection?.clockSkewMs ?? null,
      bytesSent: this.traffic.bytesSent,
      bytesReceived: this.traffic.bytesReceived,
      messagesSent: this.#messagesSent,
      messagesReceived: this.#messagesReceived,
      messagesDropped: this.#messagesDropped,
    };
  }

  /** Returns the number of messages that exceed the frame size limit. */
  #writeByUrgency(connection: Connection, frame: PeerFrame, isUrgent: boolean): number {
    const { urgent, ordered } = splitByUrgency(frame, isUrgent);
    let leftOut = 0;
    if (urgent !== null)
      leftOut += writeFrame(connection.urgentWriter, urgent, this.#outgoing.urgentSender?.copy(urgent));
    if (ordered !== null) leftOut += writeFrame(connection.writer, ordered);
    return leftOut;
  }

  #connect(): OutgoingStream {
    return new OutgoingStream(this.#options, this.#own, this.#peer, this.traffic, {
      claim: () => this.#events.forks?.claimOn(this.#peer.id),
      // Only an incoming stream counts, because a plaintext response to an outgoing one is not authenticated.
      asksForPlaintext: () => this.#incoming?.hello.isPlaintext === true,
      connected: (hello) => {
        this.#hello = hello;
        this.#events.connected(this.#peer.id, hello);
      },
      disconnected: (end) => this.#ended(end),
      refused: (refusal) => this.#events.refused(this.#peer.address, refusal, 'Ours'),
    });
  }

  #ended({ isDeliberate, refusal }: ConnectionEnd): void {
    if (refusal !== null) this.#events.refused(this.#peer.address, refusal, 'Ours');
    this.#events.disconnected(this.#peer.id, isDeliberate);
  }

  #count(frame: PeerFrame): number {
    return frame.kind === 'Raft' ? frame.messages.length : 1;
  }
}

/** Builds a `Peer` from an unlisted caller's hello. */
export function unknownPeer(hello: Hello): Peer {
  return { id: hello.memberId, address: hello.peerAddress, incarnation: hello.incarnation };
}
