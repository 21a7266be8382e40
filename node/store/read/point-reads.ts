/** Batches single-key reads. All reads that arrive while the engine is busy share their round trips. */

import type { Range, RangeResult } from '../commands/types.ts';
import type { Version } from '../engine/layout/row-values.ts';
import { loadValues } from '../engine/sources/row-source.ts';
import { HISTORY_READS } from '../engine/sources/trails.ts';
import type { ReadView, StoreView } from '../engine/store-view.ts';
import type { ReadContext } from './encoded-pages.ts';
import { tryHoldResult } from './paced-read.ts';
import { pointResult, type ReadCaches } from './range-read.ts';
import { unreadable } from './readable.ts';

type Waiting = {
  readonly range: Range;
  readonly context: ReadContext;
  readonly resolve: (result: RangeResult | Promise<RangeResult>) => void;
  readonly reject: (error: unknown) => void;
};

export type PointReadHooks = {
  /** Reads one key separately, when the batched read cannot serve it. */
  readAlone(range: Range, context: ReadContext): Promise<RangeResult>;
  readonly found: ReadCaches['found'];
};

/** Reads of the past take several round trips, so they have a queue of their own. */
type Time = 'Newest' | 'Past';

/** Two round trips run concurrently, so that a read that waits for the disk does not block all other reads. */
const MAX_TRIPS = 2;
const MAX_KEYS_PER_TRIP = { Newest: 256, Past: HISTORY_READS / MAX_TRIPS };
/** A read of a changed key passes its current row, and usually two events. */
const ROWS_PER_READ = { Newest: 1, Past: 3 };
/** A read waits here even after its request has ended. Further reads queue as paced reads, which can be canceled. */
const MAX_WAITING = 2048;
/** Larger values would delay the other reads of their round trip. */
const MAX_BATCHED_VALUE_BYTES = 128 << 10;

export class PointReads {
  readonly #time: Time;
  readonly #readView: ReadView;
  readonly #hooks: PointReadHooks;
  #waiting: Waiting[] = [];
  #trips = 0;
  #isScheduled = false;

  constructor(time: Time, readView: ReadView, hooks: PointReadHooks) {
    this.#time = time;
    this.#readView = readView;
    this.#hooks = hooks;
  }

  read(range: Range, context: ReadContext): Promise<RangeResult> {
    if (this.#waiting.length >= MAX_WAITING) return this.#hooks.readAlone(range, context);
    return new Promise((resolve, reject) => {
      this.#waiting.push({ range, context, resolve, reject });
      if (this.#isScheduled || this.#trips >= MAX_TRIPS) return;
      this.#isScheduled = true;
      // Start in a microtask, because all reads released by one ReadIndex round arrive in the same event loop
      // iteration.
      queueMicrotask(() => {
        this.#isScheduled = false;
        this.#start();
      });
    });
  }

  #start(): void {
    while (this.#waiting.length > 0 && this.#trips < MAX_TRIPS) {
      const batch = this.#waiting.splice(0, MAX_KEYS_PER_TRIP[this.#time]);
      this.#trips += 1;
      this.#readView((view) => this.#trip(view, batch))
        .catch((error) => {
          for (const { reject } of batch) reject(error);
        })
        .finally(() => {
          this.#trips -= 1;
          this.#start();
        });
    }
  }

  async #trip(view: StoreView, offered: readonly Waiting[]): Promise<void> {
    const isPast = this.#time === 'Past';
    const batch = isPast ? rejectUnreadable(view, offered) : offered;
    const versions = await (isPast
      ? view.pastVersions(batch.map(({ range }) => range))
      : view.newest(batch.map(({ range }) => range.key)));
    const { applied } = view.meta;
    const elsewhere: { readonly waiting: Waiting; readonly version: Version }[] = [];
    for (let n = 0; n < batch.length; n += 1) {
      const waiting = batch[n]!;
      const { range, context } = waiting;
      const version = versions[n] ?? null;
      context.request?.countUnpacedRows(ROWS_PER_READ[this.#time]);
      if (!isPast) this.#hooks.found(range.key, version, applied.index);
      const needsValue = version !== null && !range.keysOnly && !range.countOnly;
      const isLoaded = version?.value !== null;
      if (!needsValue || (isLoaded && tryHoldResult(context.request, version.valueBytes))) {
        waiting.resolve(pointResult(range, version, applied.revision));
      } else if (
        !isLoaded &&
        version.valueBytes <= MAX_BATCHED_VALUE_BYTES &&
        tryHoldResult(context.request, version.valueBytes)
      ) {
        elsewhere.push({ waiting, version });
      } else {
        waiting.resolve(this.#hooks.readAlone(range, context));
      }
    }
    if (elsewhere.length === 0) return;
    const values = await loadValues(
      view.reader,
      elsewhere.map(({ version }) => version),
    );
    elsewhere.forEach(({ waiting: { range, resolve }, version }, n) => {
      const whole = { ...version, value: values[n]! };
      if (!isPast) this.#hooks.found(range.key, whole, applied.index);
      resolve(pointResult(range, whole, applied.revision));
    });
  }
}

/** @returns the other reads */
function rejectUnreadable({ meta }: StoreView, batch: readonly Waiting[]): Waiting[] {
  return batch.filter(({ range, reject }) => {
    const refusal = unreadable(range.revision, meta.applied);
    if (refusal !== null) reject(refusal);
    return refusal === null;
  });
}
