/**
 * Keeps segments that the log has no use for any more, under other names, for whoever archives it; there is a bound for
 * them, and the oldest go first. Reads committed entries back from these and from those that the log still has.
 *
 * Neither start nor writes depend on what is kept: what goes wrong with it costs a reader entries, and nothing else.
 */
import { join } from 'node:path';
import type { Entry } from '../../raft/types.ts';
import type { DiskFile } from '../disk.ts';
import { readCommitted } from './read-committed.ts';
import { type LogOptions, segmentPath } from './segment-file.ts';
import type { Inventory, SegmentPlace } from './segment-inventory.ts';

type KeptSegment = SegmentPlace & { readonly path: string; readonly sizeBytes: number };

const NAME = /^(\d{10})-after-(\d{16})\.kept$/;

function keptName({ number, after }: SegmentPlace): string {
  return `${String(number).padStart(10, '0')}-after-${String(after).padStart(16, '0')}.kept`;
}

export class LogArchive {
  readonly #options: LogOptions;
  readonly #inventory: Inventory;
  /** The oldest comes first. */
  readonly #kept: KeptSegment[] = [];
  #hasFailed = false;
  /** The last thing that was begun here: names change one after the other, and never while a file is being opened. */
  #last: Promise<unknown>;

  /** @param inventory the segments of the log */
  constructor(options: LogOptions, inventory: Inventory) {
    this.#options = options;
    this.#inventory = inventory;
    this.#last = this.#find();
  }

  get sizeBytes(): number {
    return this.#kept.reduce((bytes, segment) => bytes + segment.sizeBytes, 0);
  }

  /**
   * Takes over the segments that the log does not need after a cut, oldest first and one by one, so that a crash never
   * leaves a hole in the log. None follows one with which that has failed.
   */
  take(base: number): Promise<void> {
    return this.#inTurn(async () => {
      if (this.#hasFailed) return;
      this.#hasFailed = true;
      for (const segment of this.#inventory.takeDeletable(base)) {
        await this.#take(segment);
        await this.#options.disk.syncDirectory(this.#options.directory);
      }
      this.#hasFailed = false;
    });
  }

  /** Deletes kept segments, the oldest first, until so many bytes are free. Resolves with how many are. */
  giveUp(bytes: number): Promise<number> {
    return this.#inTurn(async () => {
      const before = this.sizeBytes;
      await this.#shrinkTo(before - bytes);
      return before - this.sizeBytes;
    });
  }

  /** See `RaftLog.read`. */
  async *read(from: number, through: number): AsyncGenerator<readonly Entry[]> {
    const segments = await this.#inTurn(async () => [...this.#kept, ...this.#inventory.segments]);
    const first = segments.findLast(({ after }) => after < from) ?? segments[0];
    if (first !== undefined) yield* readCommitted((number) => this.#open(number), first.number, from, through);
  }

  /** Resolves when nothing is being done any more. */
  async close(): Promise<void> {
    await this.#last;
  }

  /** Finds what earlier processes have kept. */
  async #find(): Promise<void> {
    const { disk, directory, maxArchiveBytes } = this.#options;
    const names = await disk.list(directory).catch(() => []);
    for (const name of names) {
      const [, number, after] = NAME.exec(name) ?? [];
      if (number === undefined) continue;
      const path = join(directory, name);
      this.#kept.push({ number: Number(number), after: Number(after), path, sizeBytes: await this.#sizeOf(path) });
    }
    await this.#shrinkTo(maxArchiveBytes);
  }

  async #take(segment: SegmentPlace): Promise<void> {
    const { disk, directory, maxArchiveBytes } = this.#options;
    const logPath = segmentPath(directory, segment.number);
    const sizeBytes = maxArchiveBytes === 0 ? 0 : await this.#sizeOf(logPath);
    if (sizeBytes >= maxArchiveBytes) return disk.remove(logPath);
    await this.#shrinkTo(maxArchiveBytes - sizeBytes);
    const path = join(directory, keptName(segment));
    await disk.rename(logPath, path);
    this.#kept.push({ ...segment, path, sizeBytes });
  }

  async #shrinkTo(bytes: number): Promise<void> {
    while (this.#kept.length > 0 && this.sizeBytes > bytes) {
      const { path } = this.#kept.shift()!;
      await this.#options.disk.remove(path).catch(() => undefined);
    }
  }

  /** The size of a file; more than there is room for when it cannot be read. */
  async #sizeOf(path: string): Promise<number> {
    const file = await this.#options.disk.open(path, 'read').catch(() => null);
    const sizeBytes = await file?.size().catch(() => null);
    await file?.close();
    return sizeBytes ?? Number.MAX_SAFE_INTEGER;
  }

  /** Opens a segment for reading, wherever it lies; null when it is there no longer. */
  #open(number: number): Promise<DiskFile | null> {
    return this.#inTurn(() => {
      const { disk, directory } = this.#options;
      const path = this.#kept.find((segment) => segment.number === number)?.path ?? segmentPath(directory, number);
      return disk.open(path, 'read').catch(() => null);
    });
  }

  #inTurn<T>(act: () => Promise<T>): Promise<T> {
    const done = this.#last.then(act);
    this.#last = done.catch(() => undefined);
    return done;
  }
}
