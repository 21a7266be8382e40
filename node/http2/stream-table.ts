/**
 * The streams of one connection (RFC 9113, section 5.1): those that are open, and what can be told of all others by
 * their ids.
 */
import { ConnectionError } from './errors.ts';
import { ErrorCode } from './protocol.ts';
import type { Stream } from './stream.ts';

/** Enough to recognize the frames that were in flight when their streams were reset. */
const MAX_RESET_IDS = 1024;

export class StreamTable {
  readonly #open = new Map<number, Stream>();
  /** The IDs of streams that were reset while the client may still have been sending, oldest first. */
  readonly #reset = new Set<number>();
  #lastId = 0;
  #isLeaving = false;

  /** How many streams are open. */
  get size(): number {
    return this.#open.size;
  }

  /** The highest id that a request came with. */
  get lastId(): number {
    return this.#lastId;
  }

  /** Whether GOAWAY was sent, so that no new streams are taken. */
  get isLeaving(): boolean {
    return this.#isLeaving;
  }

  /** The open stream with this id; undefined when there is none. */
  get(id: number): Stream | undefined {
    return this.#open.get(id);
  }

  open(): Iterable<Stream> {
    return this.#open.values();
  }

  /**
   * Notes that a request came with this id, whatever becomes of it. @throws ConnectionError for an id that is not a new
   * one
   */
  begin(id: number): void {
    if (id <= this.#lastId) {
      throw new ConnectionError(ErrorCode.StreamClosed, 'HEADERS on a closed stream');
    }
    this.#lastId = id;
  }

  add(stream: Stream): void {
    this.#open.set(stream.id, stream);
  }

  delete(stream: Stream): void {
    this.#open.delete(stream.id);
  }

  /** Notes that RST_STREAM was sent for a stream. */
  noteReset(id: number): void {
    this.#reset.add(id);
    if (this.#reset.size > MAX_RESET_IDS) this.#reset.delete(this.#reset.values().next().value!);
  }

  leave(): void {
    this.#isLeaving = true;
  }

  /**
   * Whether frames of this stream are ignored: it was reset by us, or came after our GOAWAY, and the client could not
   * know.
   */
  isIgnored(id: number): boolean {
    return (this.#isLeaving && id > this.#lastId) || this.#reset.has(id);
  }

  /** @throws ConnectionError for a stream that no request came with */
  assertNotIdle(id: number): void {
    if (id <= this.#lastId && id % 2 === 1) return;
    throw new ConnectionError(ErrorCode.ProtocolError, `stream ${id} was never opened`);
  }
}
