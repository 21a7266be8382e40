/**
 * Decides when a connection's frames are processed. Reading pauses for the turns of other clients, for memory, and for a
 * client that does not read its responses.
 */

import type { Socket } from 'node:net';
import type { Admission } from '../admission/admission.ts';
import type { Client } from '../admission/client.ts';
import type { FrameHandler } from './frame-handler.ts';
import { FrameReader, Preface } from './frame-reader.ts';
import type { Sender } from './sender.ts';

/** The part of the connection that its input uses. */
export type InputOwner = {
  readonly socket: Socket;
  readonly client: Client;
  readonly isOver: boolean;
  /** Ends the connection after a protocol error, or after an unexpected one. */
  fail(error: unknown): void;
};

const FRAMES_PER_TURN = 64;
/** A turn also ends once its requests hold this much, because a small frame can inflate to a large message. */
const HELD_BYTES_PER_TURN = 1 << 20;
/** Maximum output, such as ping acknowledgements, buffered for a client that does not read. */
const MAX_BLOCKED_BYTES = 64 * 1024;
/** Reading pauses for at most this long while the memory budget is spent. Further requests are then refused. */
const MEMORY_PAUSE = { maxMs: 1000, stepMs: 10, maxUnsentBytes: 1 << 20 };

export class PacedInput {
  readonly #connection: InputOwner;
  readonly #socket: Socket;
  readonly #client: Client;
  readonly #admission: Admission;
  readonly #sender: Sender;
  readonly #handler: FrameHandler;
  readonly #reader = new FrameReader();
  readonly #preface = new Preface();
  /** Whether received frames wait for their turn. The socket must stay paused until they are processed. */
  #isDeferred = false;
  /** Whether the last pause for memory ended without freeing any. */
  #isMemoryPauseExhausted = false;

  constructor(connection: InputOwner, admission: Admission, sender: Sender, handler: FrameHandler) {
    this.#connection = connection;
    this.#socket = connection.socket;
    this.#client = connection.client;
    this.#admission = admission;
    this.#sender = sender;
    this.#handler = handler;
  }

  get isDeferred(): boolean {
    return this.#isDeferred;
  }

  push(chunk: Buffer): void {
    if (this.#connection.isOver) return;
    try {
      this.#reader.push(this.#preface.isComplete ? chunk : this.#preface.strip(chunk));
    } catch (error) {
      return this.#connection.fail(error);
    }
    if (this.#admission.scheduler.admits(this.#client)) this.#processFrames();
    else this.#defer('input');
  }

  /**
   * Resumes reading once the client has read some output. The client can then send requests again, even if the rest of
   * a large response immediately refills the socket.
   */
  resumeAfterDrain(): void {
    if (this.#socket.isPaused() && !this.#isDeferred) this.#socket.resume();
  }

  readonly #processFrames = (): void => {
    this.#isDeferred = false;
    const maxHeldBytes = this.#client.usage.memory + HELD_BYTES_PER_TURN;
    try {
      for (let count = 0; !this.#connection.isOver; count += 1) {
        if (count === FRAMES_PER_TURN || this.#client.usage.memory > maxHeldBytes) return this.#defer('bulkInput');
        const frame = this.#reader.next();
        if (frame === null) break;
        const heldBytes = this.#client.usage.memory;
        this.#handler.process(frame);
        if (this.#client.usage.memory > heldBytes && this.#needsMemory()) return this.#pauseForMemory(0);
      }
    } catch (error) {
      this.#connection.fail(error);
    }
    // Do not buffer responses without limit for a client that sends but does not read (CVE-2019-9512, -9515).
    if (this.#sender.isBlocked && this.#sender.output.bytes > MAX_BLOCKED_BYTES) this.#socket.pause();
    else if (this.#socket.isPaused()) this.#socket.resume();
  };

  #defer(workClass: 'input' | 'bulkInput'): void {
    this.#isDeferred = true;
    this.#socket.pause();
    this.#admission.scheduler.defer(workClass, this.#client, this.#processFrames);
  }

  #needsMemory(): boolean {
    const hasHeadroom = this.#admission.memory.hasHeadroom(this.#client);
    if (hasHeadroom) this.#isMemoryPauseExhausted = false;
    return !hasHeadroom && !this.#isMemoryPauseExhausted && !this.#connection.isOver;
  }

  /**
   * Holds back small requests, which no stream window can, until earlier ones have freed memory. The pause is bounded,
   * because the unread frames may be the ones that free it, such as the window updates that responses wait for.
   */
  #pauseForMemory(pausedMs: number): void {
    const { maxMs, stepMs, maxUnsentBytes } = MEMORY_PAUSE;
    if (pausedMs >= maxMs || this.#sender.waitingBytes > maxUnsentBytes) this.#isMemoryPauseExhausted = true;
    if (!this.#needsMemory()) return this.#defer('bulkInput');
    this.#isDeferred = true;
    this.#socket.pause();
    this.#admission.clock.after(stepMs, () => this.#pauseForMemory(pausedMs + stepMs));
  }
}
