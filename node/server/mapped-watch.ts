/** Wraps a watch with hooks for its batches and errors. */
import { batchesOf } from '../store/watch/watch-batches.ts';
import type { Watch, WatchBatch } from './types.ts';

export type WatchMapping = {
  /** Called before each batch is delivered. If it throws, the consumer gets the error instead of the batch. */
  readonly beforeBatch?: () => void;
  /** Maps the error that ends the watch to the error that the consumer gets. */
  readonly errorOf?: (error: unknown) => unknown;
};

export class MappedWatch implements Watch {
  readonly #inner: Watch;
  readonly #mapping: WatchMapping;

  constructor(inner: Watch, mapping: WatchMapping) {
    this.#inner = inner;
    this.#mapping = mapping;
  }

  get revision(): number {
    return this.#inner.revision;
  }

  requestProgress(): void {
    this.#inner.requestProgress();
  }

  close(): void {
    this.#inner.close();
  }

  poll(onReady: () => void): ReturnType<Watch['poll']> {
    const next = this.#inner.poll(onReady);
    return next && this.#map(next);
  }

  next(): ReturnType<Watch['next']> {
    return this.#map(this.#inner.next());
  }

  [Symbol.asyncIterator](): AsyncGenerator<WatchBatch, void, undefined> {
    return batchesOf(this);
  }

  #map(next: ReturnType<Watch['next']>): ReturnType<Watch['next']> {
    if (!(next instanceof Promise)) return this.#handOn(next);
    return next.then(
      (batch) => this.#handOn(batch),
      (error: unknown) => this.#fail(error),
    );
  }

  #handOn(batch: WatchBatch | null): WatchBatch | null {
    if (batch !== null) this.#mapping.beforeBatch?.();
    return batch;
  }

  #fail(error: unknown): never {
    throw this.#mapping.errorOf?.(error) ?? error;
  }
}
