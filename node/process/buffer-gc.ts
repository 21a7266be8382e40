/**
 * Spares a member full collections while large entries or the chunks of a snapshot come in a row. Buffers lie outside V8's heap and
 * hardly fill its young generation, but V8 counts them against the growth that it allows the heap, which for a member's small heap
 * is 8 MiB. It would mark all objects for every third large value, and that is half of what the value costs. So the heap is
 * given room, and chunks are freed while they are young. Members whose entries are small keep V8's own rule, and with it their size.
 */
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import type { Clock } from '../server/clock.ts';
import { type Collector, exposeCollector } from './garbage-collector.ts';

/** More would be of no use: after so many bytes of buffers V8 collects, whatever the heap may grow by. */
const ROOM_BYTES = 64 << 20;
/** A smaller container has no such room to spare. */
const MIN_CONTAINER_BYTES = 512 << 20;
const LARGE_ENTRY_BYTES = 16 << 10;
/** There is room from the moment in which a period has had so many bytes of buffers, until one has had fewer. */
const BUSY_BYTES = 4 << 20;
const PERIOD_MS = 5000;
/** V8 lets a member's heap grow by this much at the most, so a large heap has the room anyway. */
const OWN_GROWTH_PERCENT = 60;
/** More than is on its way at once, so that no chunk lives through two collections and becomes old. */
const BYTES_PER_COLLECTION = 4 << 20;

/** V8, as far as it is needed here. */
export type Heap = {
  usedBytes(): number;
  /** Says by how much the heap may grow from one full collection to the next; 0 leaves that to V8. */
  setGrowthPercent(percent: number): void;
  collectYoung(): void;
};

export class BufferGc {
  readonly #clock: Clock;
  readonly #containerBytes: number;
  readonly #heap: Heap;
  /** The bytes of buffers in this period; null between periods. */
  #bytes: number | null = null;
  #uncollectedBytes = 0;

  constructor(clock: Clock, containerBytes: number, heap: Heap = heapOfV8()) {
    this.#clock = clock;
    this.#containerBytes = containerBytes;
    this.#heap = heap;
  }

  /** Notes one write of the log. */
  appended(entries: number, bytes: number): void {
    if (bytes > entries * LARGE_ENTRY_BYTES) this.#makeRoom(bytes);
  }

  /** Notes a chunk of a snapshot, sent or received. Unlike an entry, which the log keeps, it is soon of no more use. */
  chunkPassed(bytes: number): void {
    this.#makeRoom(bytes);
    this.#uncollectedBytes += bytes;
    if (this.#uncollectedBytes < BYTES_PER_COLLECTION) return;
    this.#uncollectedBytes = 0;
    this.#heap.collectYoung();
  }

  #makeRoom(bytes: number): void {
    if (this.#containerBytes < MIN_CONTAINER_BYTES) return;
    if (this.#bytes === null) this.#beginPeriod();
    const before = this.#bytes ?? 0;
    this.#bytes = before + bytes;
    if (before >= BUSY_BYTES || this.#bytes < BUSY_BYTES) return;
    const percent = Math.floor((100 * ROOM_BYTES) / this.#heap.usedBytes());
    this.#heap.setGrowthPercent(percent > OWN_GROWTH_PERCENT ? percent : 0);
  }

  #beginPeriod(): void {
    this.#bytes = 0;
    this.#clock.after(PERIOD_MS, () => {
      if (this.#bytes! >= BUSY_BYTES) return this.#beginPeriod();
      this.#bytes = null;
      this.#heap.setGrowthPercent(0);
    });
  }
}

/** The flags are not given at the start of the process: see collector.ts. */
function heapOfV8(): Heap {
  let collect: Collector | null = null;
  return {
    usedBytes: () => getHeapStatistics().used_heap_size,
    setGrowthPercent: (percent) => setFlagsFromString(`--heap-growing-percent=${percent}`),
    collectYoung: () => {
      collect ??= exposeCollector();
      collect({ type: 'minor' });
    },
  };
}
