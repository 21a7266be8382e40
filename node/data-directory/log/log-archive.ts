/**
 * Retains log segments after log truncation, so that a backup can still archive their entries. They are renamed and
 * kept up to a size limit. The oldest are deleted first. Reads committed entries from both retained and live segments.
 *
 * Without an explicit limit, only a member that has served an archiver retains segments, because they keep deleted
 * values readable. An empty file records that across restarts.
 *
 * Neither startup nor writes depend on retained segments. If one is damaged, a reader only misses entries. An I/O
 * error fails the reader instead, so that a backup retries rather than recording a gap.
 */
import { join } from 'node:path';
import type { Entry } from '../../raft/types.ts';
import type { DiskFile } from '../disk.ts';
import { readCommitted } from './read-committed.ts';
import { type LogOptions, segmentPath } from './segment-file.ts';
import type { Inventory, SegmentPlace } from './segment-inventory.ts';

type KeptSegment = SegmentPlace & { readonly path: string; readonly sizeBytes: number };

const DEFAULT_ARCHIVE_BYTES = 1024 ** 3;
const ARCHIVER_MARK = 'has-archiver';
const NAME = /^(\d{10})-after-(\d{16})\.kept$/;

function keptName({ number, after }: SegmentPlace): string {
  return `${String(number).padStart(10, '0')}-after-${String(after).padStart(16, '0')}.kept`;
}

export class LogArchive {
  readonly #options: LogOptions;
  readonly #inventory: Inventory;
  /** Oldest first. */
  #kept: KeptSegment[] = [];
  #isListed = false;
  #hasFailed = false;
  #hasArchiver = false;
  /** The last queued operation. Operations are serialized, so that a file is never renamed while it is being opened. */
  #last: Promise<unknown>;

  /** @param inventory the log's live segments */
  constructor(options: LogOptions, inventory: Inventory) {
    this.#options = options;
    this.#inventory = inventory;
    this.#last = this.#tryToList();
  }

  get sizeBytes(): number {
    return this.#kept.reduce((bytes, segment) => bytes + segment.sizeBytes, 0);
  }

  /**
   * Moves the segments that log truncation has made obsolete into the archive. It moves the oldest first, one at a
   * time, so that a crash never leaves a gap in the log. After a failure, it moves no more segments.
   */
  take(base: number): Promise<void> {
    return this.#serialized(async () => {
      if (this.#hasFailed) return;
      this.#hasFailed = true;
      await this.#tryToList();
      for (const segment of this.#inventory.takeDeletable(base)) {
        await this.#take(segment);
        await this.#options.disk.syncDirectory(this.#options.directory);
      }
      this.#hasFailed = false;
    });
  }

  /** Deletes retained segments, oldest first, until `bytes` are freed. Resolves with the number of bytes freed. */
  free(bytes: number): Promise<number> {
    return this.#serialized(async () => {
      await this.#tryToList();
      return this.#removeOldest((freedBytes) => freedBytes >= bytes);
    });
  }

  /** See `RaftLog.retainForArchiver`. */
  async retainForArchiver(): Promise<void> {
    const { disk, directory, maxArchiveBytes } = this.#options;
    if (maxArchiveBytes !== null) return;
    this.#hasArchiver = true;
    await this.#serialized(async () => {
      await (await disk.open(join(directory, ARCHIVER_MARK), 'create')).close();
      await disk.syncDirectory(directory);
      // The file exists already, or the archiver's next connection tries again.
    }).catch(() => undefined);
  }

  /** See `RaftLog.read`. */
  async *read(from: number, through: number): AsyncGenerator<readonly Entry[]> {
    const segments = await this.#serialized(async () => {
      await this.#list();
      return [...this.#kept, ...this.#inventory.segments];
    });
    const first = segments.findLast(({ after }) => after < from) ?? segments[0];
    if (first !== undefined) yield* readCommitted((number) => this.#open(number), first.number, from, through);
  }

  /** Resolves when all queued operations have finished. */
  async close(): Promise<void> {
    await this.#last;
  }

  get #maxBytes(): number {
    return this.#options.maxArchiveBytes ?? (this.#hasArchiver ? DEFAULT_ARCHIVE_BYTES : 0);
  }

  /** Finds the segments that earlier processes retained. */
  async #list(): Promise<void> {
    if (this.#isListed) return;
    const { disk, directory, maxArchiveBytes } = this.#options;
    const found: KeptSegment[] = [];
    const names = await disk.list(directory);
    if (names.includes(ARCHIVER_MARK)) {
      if (maxArchiveBytes === null) this.#hasArchiver = true;
      // The operator removes its explicit size when archiving is turned off. The default must not return then.
      else await disk.remove(join(directory, ARCHIVER_MARK)).catch(() => undefined);
    }
    for (const name of names) {
      const [, number, after] = NAME.exec(name) ?? [];
      if (number === undefined) continue;
      const path = join(directory, name);
      found.push({ number: Number(number), after: Number(after), path, sizeBytes: await this.#sizeOf(path) });
    }
    this.#kept = found;
    this.#isListed = true;
    await this.#shrinkTo(this.#maxBytes);
  }

  /** A failed listing must not stop writes. The next operation repeats it, and a reader gets its error. */
  #tryToList(): Promise<void> {
    return this.#list().catch(() => undefined);
  }

  async #take(segment: SegmentPlace): Promise<void> {
    const { disk, directory } = this.#options;
    const maxArchiveBytes = this.#maxBytes;
    const logPath = segmentPath(directory, segment.number);
    const sizeBytes = maxArchiveBytes === 0 ? 0 : await this.#sizeOf(logPath);
    if (sizeBytes >= maxArchiveBytes) return disk.remove(logPath);
    await this.#shrinkTo(maxArchiveBytes - sizeBytes);
    const path = join(directory, keptName(segment));
    await disk.rename(logPath, path);
    this.#kept.push({ ...segment, path, sizeBytes });
  }

  async #shrinkTo(bytes: number): Promise<void> {
    await this.#removeOldest(() => this.sizeBytes <= bytes);
  }

  /**
   * Returns the number of bytes freed. A segment that cannot be removed stays in the archive for the next attempt. Newer
   * ones go in its place, because a full disk would stop writes.
   */
  async #removeOldest(isEnough: (freedBytes: number) => boolean): Promise<number> {
    let freedBytes = 0;
    for (const segment of [...this.#kept]) {
      if (isEnough(freedBytes)) break;
      try {
        await this.#options.disk.remove(segment.path);
        freedBytes += segment.sizeBytes;
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'ENOENT') continue;
      }
      this.#kept.splice(this.#kept.indexOf(segment), 1);
    }
    return freedBytes;
  }

  /** The size of a file. An unreadable file counts as a full segment, because the error may be temporary. */
  async #sizeOf(path: string): Promise<number> {
    const file = await this.#options.disk.open(path, 'read').catch(() => null);
    const sizeBytes = await file?.size().catch(() => null);
    await file?.close();
    return sizeBytes ?? this.#options.maxSegmentBytes;
  }

  /** Opens a retained or live segment for reading; null if it no longer exists. */
  #open(number: number): Promise<DiskFile | null> {
    return this.#serialized(() => {
      const { disk, directory } = this.#options;
      const path = this.#kept.find((segment) => segment.number === number)?.path ?? segmentPath(directory, number);
      return disk.open(path, 'read').catch((error: NodeJS.ErrnoException) => {
        if (error.code === 'ENOENT') return null;
        throw error;
      });
    });
  }

  #serialized<T>(act: () => Promise<T>): Promise<T> {
    const done = this.#last.then(act);
    this.#last = done.catch(() => undefined);
    return done;
  }
}
