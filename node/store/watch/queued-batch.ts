/**
 * Batches queued for the consumer of a watch. An event that many watches need is built once and shared by their queues.
 */

import type { WatchBatch, WatchedEvent } from '../commands/types.ts';
import type { AppliedEvent } from '../engine/applied-batch.ts';
import { type Position, toKeyValue } from '../engine/layout/row-values.ts';
import type { KeyValue } from '../keys/types.ts';
import { positionOf, startOf } from './position.ts';

/** The size of an event in a response, in addition to its key and values. */
const FIELD_BYTES = 128;
/** The memory of the objects of a batch, and of one version of a key. watch-memory.test.ts checks these estimates. */
const BATCH_MEMORY_BYTES = 300;
const VERSION_MEMORY_BYTES = 650;

/** The limits of one batch. A larger revision is split into several batches. */
export type BatchLimits = { readonly events: number; readonly bytes: number };

export type QueuedEvent = {
  readonly event: WatchedEvent;
  readonly position: Position;
  /** The position of a requested previous version that is not in memory. It is looked up on delivery. */
  readonly absent: Position | null;
  readonly sizeBytes: number;
  readonly memoryBytes: number;
};

export class QueuedBatch {
  /** The position at which this batch starts. A watch that drops the batch resumes here. */
  readonly first: Position;
  readonly events: QueuedEvent[];
  /** The size that counts toward the limits of a batch and of a queue. */
  sizeBytes = 0;
  /** The size that counts toward the memory budget. */
  memoryBytes = 0;
  /** Whether the next batch has more events of the same revision. */
  isContinued = false;
  /** Whether the events were queued while the watch was catching up. */
  isPast = false;
  #batch: WatchBatch | null = null;

  constructor(events: QueuedEvent[], first: Position = events[0]!.position) {
    this.first = first;
    this.events = events;
    for (const event of events) this.#count(event);
  }

  /** A progress mark: everything up to `revision` has been delivered. */
  static mark(revision: number): QueuedBatch {
    return new QueuedBatch([], startOf(revision + 1));
  }

  get isMark(): boolean {
    return this.events.length === 0;
  }

  /** The consumer's view. The batch must not change afterward. */
  get batch(): WatchBatch {
    if (this.#batch === null) {
      const revision = this.events.at(-1)?.position.revision ?? this.first.revision - 1;
      const events = this.events.map(({ event }) => event);
      this.#batch = this.isContinued ? { revision, events, isContinued: true } : { revision, events };
    }
    return this.#batch;
  }

  isFull({ events, bytes }: BatchLimits): boolean {
    return this.events.length >= events || this.sizeBytes >= bytes;
  }

  add(event: QueuedEvent): void {
    this.events.push(event);
    this.#count(event);
  }

  #count({ sizeBytes, memoryBytes }: QueuedEvent): void {
    this.sizeBytes += sizeBytes;
    this.memoryBytes += memoryBytes;
  }
}

/** One event as a batch, in one variant with the previous version and one without. All watches on the key share it. */
export class SharedBatch {
  readonly source: AppliedEvent;
  #plain: QueuedBatch | null = null;
  #withPrevious: QueuedBatch | null = null;

  constructor(source: AppliedEvent) {
    this.source = source;
  }

  of(wantsPrevious: boolean): QueuedBatch {
    if (wantsPrevious) {
      this.#withPrevious ??= new QueuedBatch([queuedEventOf(this.source, true)]);
      return this.#withPrevious;
    }
    this.#plain ??= new QueuedBatch([queuedEventOf(this.source, false)]);
    return this.#plain;
  }
}

function queuedEventOf({ event, previous: replaced }: AppliedEvent, wantsPrevious: boolean): QueuedEvent {
  const isAtHand = wantsPrevious && replaced !== null && replaced.value !== null;
  const item = detached(event.item);
  const previous = isAtHand ? { ...toKeyValue(replaced, detachedValue(replaced.value)), key: item.key } : null;
  const dataBytes = dataBytesOf(item) + (previous === null ? 0 : dataBytesOf(previous));
  return {
    event: { kind: event.kind, item, previous },
    position: positionOf(event),
    absent: wantsPrevious && !isAtHand ? event.previous : null,
    sizeBytes: FIELD_BYTES + dataBytes,
    memoryBytes: BATCH_MEMORY_BYTES + VERSION_MEMORY_BYTES * (isAtHand ? 2 : 1) + dataBytes,
  };
}

/** Copies the key and value if they are views of something larger, such as a whole transaction, which they would pin. */
function detached(item: KeyValue): KeyValue {
  const { key, value } = item;
  const bytes = dataBytesOf(item);
  if (key.buffer === value.buffer && value.buffer.byteLength <= bytes + FIELD_BYTES) return item;
  const copy = Buffer.allocUnsafeSlow(bytes);
  copy.set(key);
  copy.set(value, key.length);
  return { ...item, key: copy.subarray(0, key.length), value: copy.subarray(key.length) };
}

/** A large value from the range cache has its own buffer already. */
function detachedValue(value: Buffer): Buffer {
  if (value.buffer.byteLength === value.length) return value;
  const copy = Buffer.allocUnsafeSlow(value.length);
  copy.set(value);
  return copy;
}

export function dataBytesOf({ key, value }: KeyValue): number {
  return key.length + value.length;
}
