/**
 * Tracks long-lived streaming responses. Sends their heartbeats, and ends them when the server stops or the member
 * loses its leader.
 */
import { setImmediate } from 'node:timers/promises';
import { RequestError } from '../../../platform/runtime/request-error.ts';

export type OpenStream = {
  heartbeat?(): void;
  end(): void;
  /** Ends the stream when the member loses its leader. Needed if the client would take silence to mean "no changes". */
  leaderLost?(why: RequestError): void;
};

/** Heartbeats are staggered over this many groups, because thousands of writes at once would block the event loop. */
const heartbeatGroups = 16;
/**
 * The number of streams to end per batch after the leader is lost. A batch takes a few milliseconds. Ending thousands
 * at once would block the event loop and delay the election of a new leader.
 */
const endedAtOnce = 100;

export class OpenStreams {
  readonly #groups: readonly Set<OpenStream>[] = Array.from({ length: heartbeatGroups }, () => new Set<OpenStream>());
  readonly #heartbeatIntervalMs: number;
  readonly #assertHasLeader: () => void;
  #timer: NodeJS.Timeout | null = null;
  #size = 0;
  #next = 0;
  #isEndingAll = false;
  /** Set during shutdown, so that responses close their connections. */
  isClosing = false;

  /** @param assertHasLeader a function that throws a `RequestError` if the member has lost its leader */
  constructor(heartbeatIntervalMs: number, assertHasLeader: () => void) {
    this.#heartbeatIntervalMs = heartbeatIntervalMs;
    this.#assertHasLeader = assertHasLeader;
  }

  /** Adds a stream. Returns a function that removes it. */
  add(stream: OpenStream): () => void {
    // Join the group that got the latest heartbeat, so that the stream's first heartbeat comes after a full interval.
    const group = this.#groups[(this.#next + heartbeatGroups - 1) % heartbeatGroups]!;
    group.add(stream);
    this.#size += 1;
    this.#timer ??= setInterval(() => this.#beat(), this.#heartbeatIntervalMs / heartbeatGroups).unref();
    return () => {
      group.delete(stream);
      this.#size -= 1;
      if (this.#size > 0 || this.#timer === null) return;
      clearInterval(this.#timer);
      this.#timer = null;
    };
  }

  /** Ends all streams cleanly, so that clients can reconnect to another member. */
  close(): void {
    this.isClosing = true;
    for (const group of this.#groups) for (const stream of [...group]) stream.end();
  }

  #beat(): void {
    const loss = this.#lossOfLeader();
    if (loss !== null && !this.#isEndingAll) void this.#endAll(loss);
    const group = this.#groups[this.#next]!;
    this.#next = (this.#next + 1) % heartbeatGroups;
    for (const stream of group) stream.heartbeat?.();
  }

  async #endAll(loss: RequestError): Promise<void> {
    this.#isEndingAll = true;
    for (const [n, stream] of this.#groups.flatMap((group) => [...group]).entries()) {
      if (n > 0 && n % endedAtOnce === 0) await setImmediate();
      stream.leaderLost?.(loss);
    }
    this.#isEndingAll = false;
  }

  #lossOfLeader(): RequestError | null {
    try {
      this.#assertHasLeader();
      return null;
    } catch (error) {
      if (error instanceof RequestError) return error;
      throw error;
    }
  }
}
