/**
 * Batches single-key reads at the newest revision. All reads that arrive while the engine is busy share one round trip.
 * The store's metadata is fetched with them, so that the reported revision matches the data.
 */

import type { EngineReader } from '../engine.ts';
import { type Applied, appliedRowKey, decodeApplied } from '../rows/meta.ts';
import { currentKey, historyKey } from '../rows/row-keys.ts';
import { decodeCurrent, decodeEvent, type Version } from '../rows/row-values.ts';
import type { Range, RangeResult } from '../types.ts';
import type { Recipient } from './encoded-pages.ts';
import { tryHoldResult } from './paced-read.ts';
import { pointResult } from './range-read.ts';

type Waiting = {
  readonly range: Range;
  readonly recipient: Recipient;
  readonly resolve: (result: RangeResult | Promise<RangeResult>) => void;
  readonly reject: (error: unknown) => void;
};

export type PointReadHooks = {
  /** Reads one key separately, when the batched read cannot serve it. */
  readAlone(range: Range, recipient: Recipient): Promise<RangeResult>;
  /**
   * Whether a large range delete has deleted the version that was read, although RocksDB still has it. `modRevision` is
   * the version's revision, and `revision` is the store's revision at the time of the read.
   */
  isGone(key: Buffer, modRevision: number, revision: number): boolean;
  /** Receives each version that was read, as of applied index `index`. */
  found(key: Buffer, version: Version | null, index: number): void;
};

/** Two round trips run concurrently, so that a read that waits for the disk does not block all other reads. */
const MAX_TRIPS = 2;
const MAX_KEYS_PER_TRIP = 256;
/** Larger values would delay the other reads of their round trip. */
const MAX_BATCHED_VALUE_BYTES = 128 << 10;

export class PointReads {
  readonly #reader: EngineReader;
  readonly #hooks: PointReadHooks;
  #waiting: Waiting[] = [];
  #trips = 0;
  #isScheduled = false;

  constructor(reader: EngineReader, hooks: PointReadHooks) {
    this.#reader = reader;
    this.#hooks = hooks;
  }

  read(range: Range, recipient: Recipient): Promise<RangeResult> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ range, recipient, resolve, reject });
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
      const batch =
        this.#waiting.length <= MAX_KEYS_PER_TRIP ? this.#waiting : this.#waiting.slice(0, MAX_KEYS_PER_TRIP);
      this.#waiting = this.#waiting.length <= MAX_KEYS_PER_TRIP ? [] : this.#waiting.slice(MAX_KEYS_PER_TRIP);
      this.#trips += 1;
      this.#trip(batch)
        .catch((error) => {
          for (const { reject } of batch) reject(error);
        })
        .finally(() => {
          this.#trips -= 1;
          this.#start();
        });
    }
  }

  async #trip(batch: readonly Waiting[]): Promise<void> {
    const rowKeys = batch.map(({ range }) => currentKey(range.key));
    rowKeys.push(appliedRowKey);
    const rows = await this.#reader.getMany(rowKeys);
    const applied = decodeApplied(rows[batch.length]!);
    const elsewhere: { readonly waiting: Waiting; readonly version: Version }[] = [];
    for (let n = 0; n < batch.length; n += 1) {
      const waiting = batch[n]!;
      const { range, recipient } = waiting;
      const row = rows[n]!;
      const found = row === null ? null : decodeCurrent(range.key, row);
      const isGone = found !== null && this.#hooks.isGone(range.key, found.modRevision, applied.revision);
      const version = isGone ? null : found;
      this.#hooks.found(range.key, version, applied.index);
      if (version?.value !== null || range.keysOnly || range.countOnly) {
        waiting.resolve(pointResult(range, version, applied.revision));
      } else if (
        version.valueBytes <= MAX_BATCHED_VALUE_BYTES &&
        tryHoldResult(recipient.request, version.valueBytes)
      ) {
        elsewhere.push({ waiting, version });
      } else {
        waiting.resolve(this.#hooks.readAlone(range, recipient));
      }
    }
    if (elsewhere.length > 0) await this.#readFromHistory(elsewhere, applied);
  }

  async #readFromHistory(
    reads: readonly { readonly waiting: Waiting; readonly version: Version }[],
    applied: Applied,
  ): Promise<void> {
    const rows = await this.#reader.getMany(reads.map(({ version }) => historyKey(version.modRevision, version.sub)));
    reads.forEach(({ waiting, version }, n) => {
      const row = rows[n];
      if (row) {
        const { value } = decodeEvent({ revision: version.modRevision, sub: version.sub }, row).item;
        const whole = { ...version, value };
        this.#hooks.found(waiting.range.key, whole, applied.index);
        waiting.resolve(pointResult(waiting.range, whole, applied.revision));
      } else {
        // The version was replaced and compacted between the two round trips, so read the key again.
        waiting.resolve(this.#hooks.readAlone(waiting.range, waiting.recipient));
      }
    });
  }
}
