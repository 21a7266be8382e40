/**
 * The Raft log, stored in segment files. One write is in flight at a time, and one fsync makes it durable. Segments are
 * preallocated, append-only, and deleted whole.
 *
 * The first error stops all writes. A failed write or fsync is never retried, because the kernel may have dropped the
 * dirty pages and report the next fsync as successful.
 */

import { isOutOfFiles } from '../../../platform/process/out-of-files.ts';
import type { Entry, HardState } from '../../raft/types.ts';
import { LogFailed } from '../errors.ts';
import type { DurableConfiguration, LogBatch, LogPosition, RaftLog } from '../types.ts';
import { type Batch, measureBatch, writeBatch } from './batch-codec.ts';
import { LogArchive } from './log-archive.ts';
import { type LogState, nextState } from './replay.ts';
import {
  allocateStep,
  isAllocationDue,
  type LogOptions,
  makeLogDirectory,
  type OpenSegment,
  prepareSegment,
} from './segment-file.ts';
import { SEGMENT_HEADER_BYTES } from './segment-header.ts';
import type { Inventory } from './segment-inventory.ts';

/** The log's state when it was opened. */
export type FoundLog = {
  readonly state: LogState;
  readonly inventory: Inventory;
  readonly lastSequence: number;
  /** The segment being written; null if the log has never been written. */
  readonly active: OpenSegment | null;
};

export class SegmentLog implements RaftLog {
  readonly #options: LogOptions;
  readonly #inventory: Inventory;
  #state: LogState;
  #active: OpenSegment | null;
  #sequence: number;
  #scratch: Buffer = Buffer.allocUnsafeSlow(16 * 1024);
  /** The next segment, which is preallocated while the active one fills. */
  #reserve: Promise<OpenSegment> | null = null;
  #isReserveAwaited = false;
  /** The sequence number at the start of the active segment; null if an earlier process began it. */
  #sequenceAtSwitch: number | null = null;
  #failure: LogFailed | null = null;
  #isClosed = false;
  #allocating: Promise<void> | null = null;
  #lastWrite: Promise<unknown> = Promise.resolve();
  readonly #archive: LogArchive;
  /**
   * The index of the last bootstrap, snapshot installation or recovery. Entries on disk up to this index may not be the
   * ones that produced the current state, so `read` skips them.
   */
  #beganAfter: number;

  constructor(options: LogOptions, found: FoundLog) {
    this.#options = options;
    this.#archive = new LogArchive(options, found.inventory);
    this.#beganAfter = options.beganAfter;
    this.#state = found.state;
    this.#inventory = found.inventory;
    this.#sequence = found.lastSequence;
    this.#active = found.active;
    if (found.active !== null) this.#prepareReserve(found.active.number + 1, false);
  }

  /** The durable state of the log. */
  get state(): LogState {
    return this.#state;
  }

  get sizeBytes(): number {
    return this.#inventory.entryBytes;
  }

  get archiveBytes(): number {
    return this.#archive.sizeBytes;
  }

  append(batch: LogBatch): Promise<void> {
    return this.#enqueue(() => ({ kept: null, ...batch }));
  }

  truncatePrefix(base: LogPosition): Promise<void> {
    return this.#enqueue(({ lastIndex, hardState }) => ({
      kept: { base, lastIndex },
      // Truncated entries were applied, so they are committed even if the last hard state does not say so yet.
      hardState: hardState.commit < base.index ? { ...hardState, commit: base.index } : null,
      configuration: null,
      entries: [],
    }));
  }

  /** Discards all entries. The log continues after `base`, the position of the applied state. */
  restart(base: LogPosition, hardState: HardState, configuration: DurableConfiguration): Promise<void> {
    this.#beganAfter = base.index;
    return this.#enqueue(() => ({ kept: { base, lastIndex: base.index }, hardState, configuration, entries: [] }));
  }

  read(from: number, through: number): AsyncIterable<readonly Entry[]> {
    return this.#archive.read(Math.max(from, this.#beganAfter + 1), through);
  }

  retainForArchiver(): Promise<void> {
    return this.#archive.retainForArchiver();
  }

  giveUpArchive(bytes: number): Promise<number> {
    return this.#archive.free(bytes);
  }

  reserveSpace(freeBytes: number): Promise<void> {
    if (!isAllocationDue(this.#options, freeBytes)) return Promise.resolve();
    this.#allocating ??= this.#allocate()
      // The next append reports a failure.
      .catch(() => {})
      .finally(() => {
        this.#allocating = null;
      });
    return this.#allocating;
  }

  /** Works in steps, between which appends continue and may close the segment. */
  async #allocate(): Promise<void> {
    for (const segment of [this.#active, await this.#reserve?.catch(() => null)]) {
      while (segment && segment.allocatedBytes < segment.sizeBytes) {
        const hasAdvanced = await this.#serialize(
          async () => segment.number >= this.#active!.number && allocateStep(segment),
        );
        if (!hasAdvanced) break;
      }
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#lastWrite;
    await this.#archive.close();
    const reserve = await this.#reserve?.catch(() => null);
    await reserve?.file.close();
    await this.#active?.file.close();
  }

  #enqueue(make: (state: LogState) => Batch): Promise<void> {
    return this.#serialize(() => this.#write(make(this.#state)));
  }

  #serialize<T>(operation: () => Promise<T>): Promise<T> {
    const write = this.#lastWrite.then(async () => {
      if (this.#failure !== null) throw this.#failure;
      if (this.#isClosed) throw new Error('the log is closed');
      try {
        return await operation();
      } catch (error) {
        throw this.#failed(error);
      }
    });
    this.#lastWrite = write.catch(() => {});
    return write;
  }

  async #write(batch: Batch): Promise<void> {
    const state = nextState(this.#state, batch);
    let measured = measureBatch(batch, COPY_BELOW_BYTES);
    let segment = this.#active;
    if (segment === null || segment.position + measured.bytes > segment.sizeBytes) {
      measured = measureBatch(withState(batch, this.#state), COPY_BELOW_BYTES);
      segment = await this.#takeReserve();
    }
    const { bytes, copiedBytes } = measured;
    const pieces = writeBatch(this.#buffer(copiedBytes), measured, this.#sequence + 1, segment.seed, segment.position);
    await segment.file.writeDurably(pieces, segment.position);
    // Only now may the previous segment be deleted: until this batch was durable, it had the only copy of the state.
    if (segment.position === SEGMENT_HEADER_BYTES) {
      this.#inventory.begin({ number: segment.number, after: this.#state.lastIndex });
    }
    segment.position += bytes;
    this.#sequence++;
    this.#state = state;
    this.#inventory.add(batch, bytes);
    // Archive the obsolete segments in the background, so that appends do not wait.
    if (batch.kept !== null) this.#archive.take(state.base.index).catch((error: unknown) => void this.#failed(error));
  }

  /** Returns a buffer for encoding a batch. Most batches fit in the previous buffer. */
  #buffer(bytes: number): Buffer {
    if (bytes <= this.#scratch.length) return this.#scratch;
    const buffer = Buffer.allocUnsafeSlow(2 * bytes);
    if (buffer.length <= MAX_SCRATCH_BYTES) this.#scratch = buffer;
    return buffer;
  }

  /** Switches to the next segment when the active one is full or there is none yet. */
  async #takeReserve(): Promise<OpenSegment> {
    const { disk, directory } = this.#options;
    const number = (this.#active?.number ?? 0) + 1;
    if (this.#active === null) await makeLogDirectory(disk, directory);
    this.#isReserveAwaited = true;
    const segment =
      (await this.#reserve?.catch(retryWhenFull)) ?? (await prepareSegment(this.#options, number, () => true));
    this.#isReserveAwaited = false;
    this.#reserve = null;
    await this.#active?.file.close();
    this.#active = segment;
    const batches = this.#sequence - (this.#sequenceAtSwitch ?? Number.NEGATIVE_INFINITY);
    this.#sequenceAtSwitch = this.#sequence;
    this.#prepareReserve(number + 1, batches <= MAX_LARGE_BATCHES_PER_SEGMENT);
    return segment;
  }

  #prepareReserve(number: number, expectsLargeBatches: boolean): void {
    this.#reserve = prepareSegment(this.#options, number, () => this.#isReserveAwaited, expectsLargeBatches);
    // A failure is reported only when the segment is needed. Until then, a full disk does not fail the log.
    this.#reserve.catch(() => {});
  }

  #failed(error: unknown): LogFailed {
    this.#failure ??= new LogFailed(error);
    return this.#failure;
  }
}

/** A segment of 16 MiB that so few batches have filled had batches of at least 32 KiB on average. */
const MAX_LARGE_BATCHES_PER_SEGMENT = 512;
/** Entry data below this size is copied into the batch buffer. Larger data is cheaper to write from its own buffer. */
const COPY_BELOW_BYTES = 16 * 1024;
/** The largest scratch buffer that is retained between batches. */
const MAX_SCRATCH_BYTES = 2 * 1024 * 1024;

/** Adds the log's full state to the first batch of a segment, so that earlier segments can be deleted. */
function withState(batch: Batch, before: LogState): Batch {
  return {
    kept: batch.kept ?? { base: before.base, lastIndex: before.lastIndex },
    hardState: batch.hardState ?? before.hardState,
    configuration: batch.configuration ?? before.configuration,
    entries: batch.entries,
  };
}

/** Allows a retry of the preallocation if space or descriptors may have been freed. Any other error is fatal. */
function retryWhenFull(error: NodeJS.ErrnoException): null {
  if (error.code === 'ENOSPC' || error.code === 'EDQUOT' || isOutOfFiles(error)) return null;
  throw error;
}
