/**
 * Tracks long-lived streaming responses. Sends their heartbeats, and ends them when the server stops or the member
 * loses its leader.
 */
import { setImmediate } from 'node:timers/promises';
import { RequestError } from '../server/request-error.ts';

export type OpenStream = {
  heartbeat(): void;
  end(): void;
  /** Ends the stream. Implemented only by streams whose clients would mistake silence for an idle cluster. */
  leaderLost?(why: RequestError): void;
};

/** Heartbeats are staggered over this many groups, because thousands of writes at once would block the event loop. */
const heartbeatTurns = 16;
/**
 * The number of streams to end per batch, which takes a few milliseconds. Ending thousands at once would delay the
 * election.
 */
const endedAtOnce = 100;

export class OpenStreams {
  readonly #turns: readonly Set<OpenStream>[] = Array.from({ length: heartbeatTurns }, () => new Set<OpenStream>());
  readonly #heartbeatIntervalMs: number;
  readonly #assertLed: () => void;
  #timer: NodeJS.Timeout | null = null;
  #size = 0;
  #next = 0;
  #isEndingAll = false;
  /** Set during shutdown, so that responses close their connections. */
  isClosing = false;

  /** @param assertLed a function that throws a `RequestError` if the member has lost its leader */
  constructor(heartbeatIntervalMs: number, assertLed: () => void) {
    this.#heartbeatIntervalMs = heartbeatIntervalMs;
    this.#assertLed = assertLed;
  }

  /** Adds a stream. Returns a function that removes it. */
  add(stream: OpenStream): () => void {
    // Join the group that got the latest heartbeat, so that the stream's first heartbeat comes after a full interval.
    const turn = this.#turns[(this.#next + heartbeatTurns - 1) % heartbeatTurns]!;
    turn.add(stream);
    this.#size += 1;
    this.#timer ??= setInterval(() => this.#beat(), this.#heartbeatIntervalMs / heartbeatTurns).unref();
    return () => {
      turn.delete(stream);
      this.#size -= 1;
      if (this.#size > 0 || this.#timer === null) return;
      clearInterval(this.#timer);
      this.#timer = null;
    };
  }

  /** Ends all streams cleanly, so that clients can reconnect to another member. */
  close(): void {
    this.isClosing = true;
    for (const turn of this.#turns) for (const stream of [...turn]) stream.end();
  }

  #beat(): void {
    const loss = this.#lossOfLeader();
    if (loss !== null && !this.#isEndingAll) void this.#endAll(loss);
    const turn = this.#turns[this.#next]!;
    this.#next = (this.#next + 1) % heartbeatTurns;
    for (const stream of turn) stream.heartbeat();
  }

  async #endAll(loss: RequestError): Promise<void> {
    this.#isEndingAll = true;
    for (const [n, stream] of this.#turns.flatMap((turn) => [...turn]).entries()) {
      if (n > 0 && n % endedAtOnce === 0) await setImmediate();
      stream.leaderLost?.(loss);
    }
    this.#isEndingAll = false;
  }

  #lossOfLeader(): RequestError | null {
    try {
      this.#assertLed();
      return null;
    } catch (error) {
      if (error instanceof RequestError) return error;
      throw error;
    }
  }
}
