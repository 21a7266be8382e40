/**
 * Moves the clients of both APIs to other members. Readiness steers only new connections, so a client with a single
 * connection to a load balancer would otherwise stay on a member that cannot serve it.
 *
 * 1. The member reports not ready, and keeps serving. HTTP/1.1 responses close their connections.
 * 2. Each HTTP/2 connection gets GOAWAY, so that its client opens a new connection for new calls.
 * 3. The watches, keep-alives and waiting lock calls of that connection end. All other calls finish normally.
 */
import type { Duplex } from 'node:stream';
import type { Clock } from '../../platform/runtime/clock.ts';
import type { Log } from '../../platform/runtime/log.ts';
import type { Connection } from './connection.ts';
import type { Move, MovePolicy } from './move-policy.ts';

export type ClientMoverOptions = {
  /** Why and how the clients must move, or null if they should stay. */
  readonly move: () => Move | null;
  readonly clock: Clock;
  readonly log: Log;
};

/** A stream that never ends unless the server ends it. */
export type MovableStream = {
  /** Whether the client is known to reopen the stream, or has asked for it to end without a leader. */
  readonly expectsInterruption: boolean;
  /** Whether it is a call that waits for a lock or an election. */
  readonly isWaitingCall?: boolean;
  end(): void;
};

type Http2Connection = Pick<Connection, 'phase' | 'goAway'>;

type ClientConnection = {
  readonly sinceMs: number;
  /** Null for HTTP/1.1. */
  readonly http2: Http2Connection | null;
  readonly streams: Set<MovableStream>;
};

/** How long a report of a quorum elsewhere stays valid. The operator repeats it. */
const QUORUM_REPORT_MS = 10_000;
/**
 * How long a new connection is served. A client can return before the load balancer has dropped this member, and
 * grpc-go fails a call that two connections refuse in a row.
 */
const MIN_STAY_MS = 3000;
const CHECK_INTERVAL_MS = 100;
/** A batch takes a few milliseconds. Thousands of connections or streams at once would delay the Raft loop. */
const BATCH_SIZE = 100;

export class ClientMover {
  readonly #options: ClientMoverOptions;
  readonly #connections = new Map<Duplex, ClientConnection>();
  #episode: { readonly cause: string; readonly sinceMs: number; isLogged: boolean } | null = null;
  #quorumReportedMs = Number.NEGATIVE_INFINITY;
  #isCheckScheduled = false;

  constructor(options: ClientMoverOptions) {
    this.#options = options;
  }

  /** Whether clients should leave, so that an HTTP/1.1 response must close its connection. */
  get isMoving(): boolean {
    const move = this.#options.move();
    if (move === null) return false;
    const reportAgeMs = this.#options.clock.nowMs() - this.#quorumReportedMs;
    return !move.policy.needsQuorumReport || reportAgeMs < QUORUM_REPORT_MS;
  }

  /** Records that a quorum currently serves without this member. */
  noteQuorumElsewhere(): void {
    this.#quorumReportedMs = this.#options.clock.nowMs();
  }

  /** Tracks an HTTP/2 connection until its socket closes. */
  addConnection(socket: Duplex, http2: Http2Connection): void {
    this.#track(socket, http2);
  }

  /**
   * Tracks a stream. Returns a function to call when the stream has closed.
   * @param socket the client's network connection
   */
  addStream(socket: Duplex, stream: MovableStream): () => void {
    const { streams, http2 } = this.#connections.get(socket) ?? this.#track(socket, null);
    streams.add(stream);
    return () => {
      const wasMoved = !streams.delete(stream);
      // The response's headers allowed the client to reuse the connection.
      if (wasMoved && http2 === null) socket.end();
    };
  }

  #track(socket: Duplex, http2: Http2Connection | null): ClientConnection {
    const { clock } = this.#options;
    const connection: ClientConnection = { sinceMs: clock.nowMs(), http2, streams: new Set() };
    if (socket.destroyed) return connection;
    this.#connections.set(socket, connection);
    socket.once('close', () => this.#connections.delete(socket));
    if (!this.#isCheckScheduled) clock.after(CHECK_INTERVAL_MS, this.#check);
    this.#isCheckScheduled = true;
    return connection;
  }

  readonly #check = (): void => {
    const policy = this.#duePolicy();
    const hasMore = policy !== null && this.#moveBatch(policy);
    this.#isCheckScheduled = this.#connections.size > 0 || this.#episode !== null;
    if (this.#isCheckScheduled) this.#options.clock.after(hasMore ? 1 : CHECK_INTERVAL_MS, this.#check);
  };

  /** The policy to apply now, or null if the clients stay. */
  #duePolicy(): MovePolicy | null {
    const { clock, log } = this.#options;
    const move = this.#options.move();
    if (move === null) {
      this.#episode = null;
      return null;
    }
    const { cause, policy } = move;
    if (this.#episode?.cause !== cause) this.#episode = { cause, sinceMs: clock.nowMs(), isLogged: false };
    const episode = this.#episode;
    if (!this.isMoving || clock.nowMs() - episode.sinceMs < policy.delayMs) return null;
    if (!episode.isLogged) log('info', 'moving_clients', { cause, connections: this.#connections.size });
    episode.isLogged = true;
    return policy;
  }

  /** Returns whether the batch was full. */
  #moveBatch(policy: MovePolicy): boolean {
    const steps = this.#move(policy);
    for (let count = 0; count < BATCH_SIZE; count++) if (steps.next().done) return false;
    return true;
  }

  /** Yields after each GOAWAY and each ended stream. */
  *#move(policy: MovePolicy): Generator<void> {
    const { endsAllWatches, waitingCalls } = policy;
    const nowMs = this.#options.clock.nowMs();
    for (const { sinceMs, http2, streams } of this.#connections.values()) {
      if (nowMs - sinceMs < MIN_STAY_MS) continue;
      if (http2?.phase === 'Open') yield http2.goAway();
      // Until it has seen GOAWAY, the client would reopen its streams on the same connection.
      if (http2 !== null && http2.phase !== 'Closing') continue;
      for (const stream of streams) {
        if (!endsAllWatches && !stream.expectsInterruption) continue;
        if (waitingCalls === 'Continue' && stream.isWaitingCall) continue;
        streams.delete(stream);
        yield stream.end();
      }
    }
  }
}
