/**
 * The Raft log in segment files. One write is in flight; it is durable with one sync. Segments are made ready ahead,
 * only ever appended to, and deleted whole. After the first error nothing is written any more: a failed write or sync
 * is never tried again, because the kernel may have dropped what it could not write and call the next sync a success.
 */
import type { Entry, HardState } from '../../raft/types.ts';
import { LogFailed } from '../errors.ts';
import type { DurableConfiguration, LogBatch, LogPosition, RaftLog } from '../types.ts';
import { type Batch, measureBatch, writeBatch } from './batch-codec.ts';
import { LogArchive } from './log-archive.ts';
import { type LogState, nextState } from './replay.ts';
import { type LogOptions, makeLogDirectory, type OpenSegment, prepareSegment } from './segment-file.ts';
import type { Inventory } from './segment-inventory.ts';

/** What was found when the log was opened. */
export type FoundLog = {
  readonly state: LogState;
  readonly inventory: Inventory;
  readonly lastSequence: number;
  /** The segment that is written to; null as long as nothing was ever written. */
  readonly active: OpenSegment | null;
};

export class SegmentLog implements RaftLog {
  readonly #options: LogOptions;
  readonly #inventory: Inventory;
  #state: LogState;
  #active: OpenSegment | null;
  #sequence: number;
  #scratch: Buffer = Buffer.allocUnsafeSlow(16 * 1024);
  /** The next segment, which is made while the active one fills. */
  #reserve: Promise<OpenSegment> | null = null;
  #failure: LogFailed | null = null;
  #isClosed = false;
  #lastWrite: Promise<void> = Promise.resolve();
  readonly #archive: LogArchive;
  /** The state of this member began after this entry: those through it, if there are any, are of another history. */
  #beganAfter: number;

  constructor(options: LogOptions, found: FoundLog) {
    this.#options = options;
    this.#archive = new LogArchive(options, found.inventory);
    this.#beganAfter = options.beganAfter;
    this.#state = found.state;
    this.#inventory = found.inventory;
    this.#sequence = found.lastSequence;
    this.#active = found.active;
    if (found.active !== null) this.#prepareReserve(found.active.number + 1);
  }

  /** The state of the log as far as it is durable. */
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
      // Cut entries were applied, so they are committed, even if the core's last hard state did not say so yet.
      hardState: hardState.commit < base.index ? { ...hardState, commit: base.index } : null,
      configuration: null,
      entries: [],
    }));
  }

  /** Forgets everything: the log goes on after `base`, which the applied state stands for. */
  restart(base: LogPosition, hardState: HardState, configuration: DurableConfiguration): Promise<void> {
    this.#beganAfter = base.index;
    return this.#enqueue(() => ({ kept: { base, lastIndex: base.index }, hardState, configuration, entries: [] }));
  }

  read(from: number, through: number): AsyncIterable<readonly Entry[]> {
    return this.#archive.read(Math.max(from, this.#beganAfter + 1), through);
  }

  giveUpArchive(bytes: number): Promise<number> {
    return this.#archive.giveUp(bytes);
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
    const write = this.#lastWrite.then(async () => {
      if (this.#failure !== null) throw this.#failure;
      if (this.#isClosed) throw new Error('the log is closed');
      try {
        await this.#write(make(this.#state));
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
    const pieces = writeBatch(this.#room(copiedBytes), measured, this.#sequence + 1, segment.seed);
    await segment.file.write(pieces, segment.position);
    await segment.file.sync();
    segment.position += bytes;
    this.#sequence++;
    this.#state = state;
    this.#inventory.add(batch, bytes);
    // Appends do not wait for this.
    if (batch.kept !== null) this.#archive.take(state.base.index).catch((error: unknown) => void this.#failed(error));
  }

  /** Memory to encode a batch in. Most batches find room in what the last ones used. */
  #room(bytes: number): Buffer {
    if (bytes <= this.#scratch.length) return this.#scratch;
    const room = Buffer.allocUnsafeSlow(2 * bytes);
    if (room.length <= MAX_SCRATCH_BYTES) this.#scratch = room;
    return room;
  }

  /** Goes on in the next segment, because the active one is full or there is none yet. */
  async #takeReserve(): Promise<OpenSegment> {
    const { disk, directory } = this.#options;
    const number = (this.#active?.number ?? 0) + 1;
    if (this.#active === null) await makeLogDirectory(disk, directory);
    const segment = (await this.#reserve?.catch(retryWhenFull)) ?? (await prepareSegment(this.#options, number));
    this.#reserve = null;
    await this.#active?.file.close();
    this.#active = segment;
    this.#inventory.begin({ number, after: this.#state.lastIndex });
    this.#prepareReserve(number + 1);
    return segment;
  }

  #prepareReserve(number: number): void {
    this.#reserve = prepareSegment(this.#options, number);
    // A failure is reported when the segment is needed: until then, a full disk is no failure of the log.
    this.#reserve.catch(() => {});
  }

  #failed(error: unknown): LogFailed {
    this.#failure ??= new LogFailed(error);
    return this.#failure;
  }
}

/** Larger data of entries is written from where it is: a copy of megabytes costs more than a piece of its own. */
const COPY_BELOW_BYTES = 16 * 1024;
/** The most memory that is kept between batches. */
const MAX_SCRATCH_BYTES = 2 * 1024 * 1024;

/**
 * Completes the first batch of a segment: it says all that is needed of the batches before it, so that they can be
 * deleted.
 */
function withState(batch: Batch, before: LogState): Batch {
  return {
    kept: batch.kept ?? { base: before.base, lastIndex: before.lastIndex },
    hardState: batch.hardState ?? before.hardState,
    configuration: batch.configuration ?? before.configuration,
    entries: batch.entries,
  };
}

/** Lets the segment be made again after the disk was full: there may be room by now. Any other error is final. */
function retryWhenFull(error: NodeJS.ErrnoException): null {
  if (error.code === 'ENOSPC') return null;
  throw error;
}
