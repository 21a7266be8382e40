/**
 * Has V8 collect less often while large entries come in a row. It counts buffers against the growth that it allows the heap,
 * which for a member's small heap is 8 MiB: it would mark all objects for every third large value, and that is half of what the
 * value costs. Members whose entries are small keep V8's own rule, and with it their size.
 */
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import type { Clock } from '../server/clock.ts';

/** More would be of no use: after so many bytes of buffers V8 collects, whatever the heap may grow by. */
const ROOM_BYTES = 64 << 20;
/** A smaller container has no such room to spare. */
const MIN_CONTAINER_BYTES = 512 << 20;
const LARGE_ENTRY_BYTES = 16 << 10;
/** There is room from the moment in which a period has had so many bytes of large entries, until one has had fewer. */
const BUSY_BYTES = 4 << 20;
const PERIOD_MS = 5000;
/** V8 lets a member's heap grow by this much at the most, so a large heap has the room anyway. */
const OWN_GROWTH_PERCENT = 60;

/** V8, as far as it is needed here. */
export type Heap = {
  usedBytes(): number;
  /** Says by how much the heap may grow from one full collection to the next; 0 leaves that to V8. */
  setGrowthPercent(percent: number): void;
};

/** The flag is not given at the start of the process: see collect-after-start.ts. */
const V8_HEAP: Heap = {
  usedBytes: () => getHeapStatistics().used_heap_size,
  setGrowthPercent: (percent) => setFlagsFromString(`--heap-growing-percent=${percent}`),
};

export class RoomForBuffers {
  readonly #clock: Clock;
  readonly #containerBytes: number;
  readonly #heap: Heap;
  /** The bytes of large entries in this period; null between periods. */
  #bytes: number | null = null;

  constructor(clock: Clock, containerBytes: number, heap: Heap = V8_HEAP) {
    this.#clock = clock;
    this.#containerBytes = containerBytes;
    this.#heap = heap;
  }

  /** Notes one write of the log. */
  appended(entries: number, bytes: number): void {
    if (bytes <= entries * LARGE_ENTRY_BYTES || this.#containerBytes < MIN_CONTAINER_BYTES) return;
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
