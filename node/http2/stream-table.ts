/**
 * Tracks a connection's streams (RFC 9113, section 5.1). Open streams are stored; the state of others is inferred from
 * their IDs.
 */
import { TurnoverMap } from '../../platform/runtime/turnover-map.ts';
import { ConnectionError } from './errors.ts';
import { ErrorCode } from './protocol.ts';
import type { Stream } from './stream.ts';

/** How many reset stream IDs to remember. This is enough to recognize frames that were in flight during the reset. */
const MAX_RESET_IDS = 1024;

export class StreamTable {
  readonly #open = new TurnoverMap<Stream>();
  /** The IDs of streams that were reset while the client may still have been sending, oldest first. */
  readonly #reset = new Set<number>();
  #lastId = 0;
  #isLeaving = false;

  /** The number of open streams. */
  get size(): number {
    return this.#open.size;
  }

  /** The highest stream ID that the client has used for a request. */
  get lastId(): number {
    return this.#lastId;
  }

  /** Whether GOAWAY was sent, after which new streams are not accepted. */
  get isLeaving(): boolean {
    return this.#isLeaving;
  }

  /** Returns undefined if the stream is not open. */
  get(id: number): Stream | undefined {
    return this.#open.get(id);
  }

  open(): Iterable<Stream> {
    return this.#open.values();
  }

  /**
   * Records that a request used this ID, even if it is later refused.
   * @throws ConnectionError if the ID is not above all earlier ones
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

  /** Records that RST_STREAM was sent for a stream. */
  noteReset(id: number): void {
    this.#reset.add(id);
    if (this.#reset.size > MAX_RESET_IDS) this.#reset.delete(this.#reset.values().next().value!);
  }

  leave(): void {
    this.#isLeaving = true;
  }

  /** Whether to ignore this stream's frames, because the client may not have seen our RST_STREAM or GOAWAY yet. */
  isIgnored(id: number): boolean {
    return (this.#isLeaving && id > this.#lastId) || this.#reset.has(id);
  }

  /** @throws ConnectionError if the stream was never opened */
  assertNotIdle(id: number): void {
    if (id <= this.#lastId && id % 2 === 1) return;
    throw new ConnectionError(ErrorCode.ProtocolError, `stream ${id} was never opened`);
  }
}
