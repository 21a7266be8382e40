/**
 * Avoids frequent full garbage collections during a stream of large entries or snapshot chunks.
 *
 * Buffers live outside V8's heap, so they rarely trigger a cheap young-generation collection. However, V8 counts them
 * as heap growth, and runs a full collection whenever a member's small heap has grown by 8 MiB. With large values, that
 * would happen on every third value, and account for half of the cost of handling them.
 *
 * This module gives the heap more headroom, and frees chunks while they are still in the young generation. Members with
 * small entries keep V8's default policy and its smaller footprint.
 */
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import type { Clock } from '../server/clock.ts';
import { type Collector, exposeCollector } from './garbage-collector.ts';

/** More headroom would not help: V8 collects after this many bytes of buffers, regardless of the growth allowance. */
const HEADROOM_BYTES = 64 << 20;
/** A smaller container cannot spare the headroom. */
const MIN_CONTAINER_BYTES = 512 << 20;
const LARGE_ENTRY_BYTES = 16 << 10;
/**
 * The heap gets headroom once this many bytes of buffers are seen within one period. It loses the headroom after a
 * period with fewer bytes.
 */
const BUSY_BYTES = 4 << 20;
const PERIOD_MS = 5000;
/**
 * The most that V8 lets a member's heap grow by default. If the headroom needs no more than this, the default is kept.
 */
const OWN_GROWTH_PERCENT = 60;
/**
 * The bytes of snapshot chunks between young-generation collections. V8 moves a chunk that survives two collections to
 * the old generation, so this must exceed the size of the chunks in flight.
 */
const BYTES_PER_COLLECTION = 4 << 20;

/** The parts of V8 that this module uses. */
export type Heap = {
  usedBytes(): number;
  /** Sets how much the heap may grow between full collections. 0 restores V8's default. */
  setGrowthPercent(percent: number): void;
  collectYoung(): void;
};

export class BufferGc {
  readonly #clock: Clock;
  readonly #containerBytes: number;
  readonly #heap: Heap;
  /** Bytes of buffers seen in the current period; null between periods. */
  #bytes: number | null = null;
  #uncollectedBytes = 0;

  constructor(clock: Clock, containerBytes: number, heap: Heap = heapOfV8()) {
    this.#clock = clock;
    this.#containerBytes = containerBytes;
    this.#heap = heap;
  }

  /** Records one log write. */
  appended(entries: number, bytes: number): void {
    if (bytes > entries * LARGE_ENTRY_BYTES) this.#grantHeadroom(bytes);
  }

  /**
   * Records a sent or received snapshot chunk. Unlike an entry, which the log retains, a chunk soon becomes garbage.
   */
  chunkPassed(bytes: number): void {
    this.#grantHeadroom(bytes);
    this.#uncollectedBytes += bytes;
    if (this.#uncollectedBytes < BYTES_PER_COLLECTION) return;
    this.#uncollectedBytes = 0;
    this.#heap.collectYoung();
  }

  #grantHeadroom(bytes: number): void {
    if (this.#containerBytes < MIN_CONTAINER_BYTES) return;
    if (this.#bytes === null) this.#beginPeriod();
    const before = this.#bytes ?? 0;
    this.#bytes = before + bytes;
    if (before >= BUSY_BYTES || this.#bytes < BUSY_BYTES) return;
    const percent = Math.floor((100 * HEADROOM_BYTES) / this.#heap.usedBytes());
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

/** Sets V8 flags at runtime, not at process startup. See garbage-collector.ts. */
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
