/**
 * Batches queued for the consumer of a watch. A batch that many watches need is built once and shared by their queues.
 */
import type { DraftEvent } from '../execute/draft.ts';
import { type Position, type StoredEvent, toKeyValue } from '../rows/row-values.ts';
import type { KeyValue, WatchBatch, WatchedEvent } from '../types.ts';
import { positionOf, startOf } from './position.ts';

/** The memory overhead of an event or a progress mark, in addition to its key and values. */
const OVERHEAD_BYTES = 128;

/** The limits of one batch. A larger revision is split into several batches. */
export type BatchLimits = { readonly events: number; readonly bytes: number };

/** A requested previous version that is not in memory. It is looked up when the batch is delivered. */
export type Absent = { readonly at: number; readonly position: Position };

export class QueuedBatch {
  /** The position at which this batch starts. A watch that drops the batch resumes here. */
  readonly first: Position;
  batch: WatchBatch;
  sizeBytes = 0;
  readonly absent: Absent[] = [];
  readonly #events: WatchedEvent[] = [];

  constructor(first: Position) {
    this.first = first;
    this.batch = { revision: first.revision, events: this.#events };
  }

  /** A progress mark: everything up to `revision` has been delivered. */
  static mark(revision: number): QueuedBatch {
    const mark = new QueuedBatch(startOf(revision + 1));
    mark.batch = { revision, events: mark.#events };
    mark.sizeBytes = OVERHEAD_BYTES;
    return mark;
  }

  get isMark(): boolean {
    return this.#events.length === 0;
  }

  isFull({ events, bytes }: BatchLimits): boolean {
    return this.#events.length >= events || this.sizeBytes >= bytes;
  }

  /** Flags that the next batch has more events of the same revision. */
  continue(): void {
    this.batch = { ...this.batch, isContinued: true };
  }

  /** A new batch with the events from index `at` on. It does not count toward the queue size. */
  from(at: number): QueuedBatch {
    const rest = new QueuedBatch(this.first);
    rest.#events.push(...this.#events.slice(at));
    for (const one of this.absent) if (one.at >= at) rest.absent.push({ ...one, at: one.at - at });
    if (this.batch.isContinued) rest.continue();
    return rest;
  }

  add({ event, previous }: DraftEvent, wantsPrevious: boolean): void {
    const { key, value } = event.item;
    const isAtHand = wantsPrevious && previous !== null && previous.value !== null;
    this.#push(event, isAtHand ? toKeyValue(previous, previous.value) : null, wantsPrevious);
    this.sizeBytes += OVERHEAD_BYTES + key.length + value.length + (isAtHand ? previous.valueBytes : 0);
  }

  #push({ kind, item, previous: position }: StoredEvent, previous: KeyValue | null, wantsPrevious: boolean): void {
    if (wantsPrevious && previous === null && position !== null) {
      this.absent.push({ at: this.#events.length, position });
    }
    this.#events.push({ kind, item, previous });
  }
}

/**
 * The batch of a revision with a single event. All watches on the key share it, in one variant with the previous
 * version and one without.
 */
export class SharedBatch {
  #plain: QueuedBatch | null = null;
  #withPrevious: QueuedBatch | null = null;

  of(event: DraftEvent, wantsPrevious: boolean): QueuedBatch {
    if (wantsPrevious) {
      this.#withPrevious ??= batchOf(event, true);
      return this.#withPrevious;
    }
    this.#plain ??= batchOf(event, false);
    return this.#plain;
  }
}

function batchOf(event: DraftEvent, wantsPrevious: boolean): QueuedBatch {
  const one = new QueuedBatch(positionOf(event.event));
  one.add(event, wantsPrevious);
  return one;
}
