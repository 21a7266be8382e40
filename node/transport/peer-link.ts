/** The link to one peer: the outgoing stream, the incoming stream, and their traffic counters. */
import { RateLimitedLog } from '../runtime/rate-limited-log.ts';
import type { Connection, ConnectionEnd, Traffic } from './connection.ts';
import { readFrame, writeFrame } from './frames.ts';
import type { Arrival } from './messages.ts';
import type { TcpNetworkOptions } from './options.ts';
import { OutgoingStream } from './outgoing-stream.ts';
import { PayloadSlab } from './payload-slab.ts';
import type { Hello, NetworkEvents, Peer, PeerFrame, PeerState, RefusedHandshake } from './types.ts';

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
  #peer: Peer;
  #outgoing: OutgoingStream;
  #incoming: Connection | null = null;
  #hello: Hello | null = null;
  /** Taken only from incoming streams, because a plaintext response to an outgoing one is not authenticated. */
  #asksForPlaintext = false;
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

  /** The peer as the outgoing stream reaches it, for further connections. */
  get dialed(): Peer {
    return { ...this.#peer, address: this.#outgoing.address, usesTls: this.#outgoing.usesTls };
  }

  get reached(): Hello | undefined {
    return this.#outgoing.reached;
  }

  send(frame: PeerFrame): void {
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
    const leftOut = connection.isBacklogged ? writeByPriority(connection, frame) : writeFrame(connection.writer, frame);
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
    this.#incoming?.close({ reason: 'replaced by a newer stream', refusal: null });
    this.#incoming = connection;
    this.#asksForPlaintext = hello.isPlaintext === true;
    const slab = new PayloadSlab();
    const route = { from: this.#peer.id, to: this.#own.memberId };
    const copied: Arrival = { ...route, keep: (view) => slab.keep(view) };
    const owned: Arrival = { ...route, keep: (view) => view };
    connection.established(
      {
        frame: (body, isOwned) => {
          const frame = readFrame(body, isOwned ? owned : copied);
          this.#messagesReceived += this.#count(frame);
          this.#events.frame(this.#peer.id, frame);
        },
        receiving: () => this.#events.receiving(this.#peer.id),
        ended: (end) => {
          this.#incoming = null;
          this.#ended(end);
          incomingEnded();
        },
      },
      this.traffic,
      false,
    );
    this.#outgoing.reconnectNow(connection.remoteHost, hello.peerAddress);
  }

  /** Reconnects to the peer at its new address. */
  redial(peer: Peer): void {
    this.#peer = peer;
    void this.#outgoing.stop('the address of this member has changed', null);
    this.#outgoing = this.#connect();
  }

  /** Closes both streams. Resolves when the peer has received the goodbye frames, or after a timeout. */
  async close(reason: string, refusal: RefusedHandshake | null): Promise<void> {
    const incoming = this.#incoming;
    this.#incoming = null;
    incoming?.close({ reason, refusal });
    await Promise.all([incoming?.closed, this.#outgoing.stop(reason, refusal)]);
  }

  tick(): void {
    this.#incoming?.tick();
    this.#outgoing.connection?.tick();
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

  #connect(): OutgoingStream {
    return new OutgoingStream(this.#options, this.#own, this.#peer, this.traffic, {
      claim: () => this.#events.forks?.claimOn(this.#peer.id),
      asksForPlaintext: () => this.#incoming !== null && this.#asksForPlaintext,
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

/**
 * Lets Raft messages overtake the connection's backlog. A heartbeat, vote or acknowledgement queued behind megabytes of
 * data could cost a leader its leadership. Only AppendRequests must stay in order, so that a follower sees no gaps.
 */
function writeByPriority(connection: Connection, frame: PeerFrame): number {
  if (frame.kind !== 'Raft') return writeFrame(connection.writer, frame);
  const urgent = frame.messages.filter(({ kind }) => kind !== 'AppendRequest');
  const others = frame.messages.filter(({ kind }) => kind === 'AppendRequest');
  let leftOut = 0;
  if (urgent.length > 0) leftOut += writeFrame(connection.urgentWriter, { kind: 'Raft', messages: urgent });
  if (others.length > 0) leftOut += writeFrame(connection.writer, { kind: 'Raft', messages: others });
  return leftOut;
}

/** Builds a `Peer` from an unlisted caller's hello. */
export function unknownPeer(hello: Hello): Peer {
  return { id: hello.memberId, address: hello.peerAddress, incarnation: hello.incarnation };
}
