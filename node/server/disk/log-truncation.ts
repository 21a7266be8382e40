/**
 * Truncates the log. When the log exceeds its limit, the applied state is flushed and the log is truncated up to the
 * flushed index, except for a tail from which slow followers can catch up without a snapshot.
 *
 * A snapshot of a large store takes minutes to transfer, so the log may exceed its limit in two cases:
 * - A follower is receiving a snapshot, and would otherwise need another one right after it.
 * - A follower restarts or stalls, and would otherwise be sent gigabytes because it missed a few seconds of writes.
 */

import type { LogPosition } from '../../data-directory/types.ts';
import type { Entry, RaftCore } from '../../raft/types.ts';

export type LogTruncatorDependencies = {
  readonly raft: RaftCore;
  readonly maxLogBytes: number;
  readonly logTailBytes: number;
  readonly maxAwaitedLogBytes: number;
  /** Whether a follower that is receiving or has just received a snapshot still needs entries up to this index. */
  readonly isAwaited: (index: number) => boolean;
  readonly appliedIndex: () => number;
  readonly storeBytes: () => Promise<number>;
  readonly isSpaceLow: () => boolean;
  /** Resolves when everything applied before the call is durable. */
  readonly flush: () => Promise<void>;
  /** Truncates the log up to the position, and resolves when the truncation is durable. */
  readonly truncatePrefix: (base: LogPosition) => Promise<void>;
  readonly fatal: (error: unknown) => void;
};

/** The overhead of an entry on disk and in memory. It ensures that a log of many small entries is truncated too. */
const ENTRY_OVERHEAD_BYTES = 128;
/** The number of evenly spaced truncation points in a log of the normal maximum size. */
const TRUNCATION_POINTS = 64;
/**
 * A follower that lags by more than this fraction of the store's size gets a snapshot, because the log is held in
 * memory.
 */
const MAX_LAG_SHARE = 1 / 4;

/** The log can be truncated after `index`. `bytes` is the total applied size up to that index. */
type TruncationPoint = { readonly index: number; readonly bytes: number };

export class LogTruncator {
  readonly #deps: LogTruncatorDependencies;
  /** The total sizes of the applied and the truncated entries. The difference is the size of the log. */
  #appliedBytes = 0;
  #truncatedBytes = 0;
  #points: readonly TruncationPoint[] = [];
  /** The last measured size of the store. It is measured only while a follower lags. */
  #storeBytes = 0;
  #isTruncating = false;

  /** @param restored the entries that the log held at startup */
  constructor(dependencies: LogTruncatorDependencies, restored: readonly Entry[]) {
    this.#deps = dependencies;
    const appliedIndex = dependencies.appliedIndex();
    for (const { index, data } of restored) if (index <= appliedIndex) this.#count(index, 1, data.length);
  }

  /** Records applied entries, and truncates the log if it has grown too large. */
  noteApplied(lastIndex: number, entries: number, dataBytes: number): void {
    this.#count(lastIndex, entries, dataBytes);
    if (this.#isTruncationDue && this.#pointThrough(lastIndex) !== undefined) this.#beginTruncation();
  }

  /**
   * Retries a postponed truncation. The next applied entry would also trigger it, but an idle cluster applies no
   * entries.
   */
  tick(): void {
    if (this.#isTruncationDue) this.#beginTruncation();
  }

  #count(lastIndex: number, entries: number, dataBytes: number): void {
    this.#appliedBytes += dataBytes + entries * ENTRY_OVERHEAD_BYTES;
    const lastBytes = this.#points.at(-1)?.bytes ?? this.#truncatedBytes;
    if (this.#appliedBytes - lastBytes < this.#deps.maxLogBytes / TRUNCATION_POINTS) return;
    this.#points = [...this.#points, { index: lastIndex, bytes: this.#appliedBytes }];
  }

  get #isTruncationDue(): boolean {
    return this.#appliedBytes - this.#truncatedBytes > this.#deps.maxLogBytes && !this.#isTruncating;
  }

  #beginTruncation(): void {
    this.#isTruncating = true;
    this.#truncatePrefix().then(() => {
      this.#isTruncating = false;
    }, this.#deps.fatal);
  }

  async #truncatePrefix(): Promise<void> {
    const { raft, appliedIndex, storeBytes, flush, truncatePrefix } = this.#deps;
    if (this.#positionsOfLaggards().length > 0) this.#storeBytes = await storeBytes();
    // Skip the expensive flush if nothing can be truncated. After an entry larger than the log's size limit, this can
    // be the case for a long time.
    if (this.#pointThrough(appliedIndex()) === undefined) return;
    // Read the index before the flush, which may not cover entries that are applied while it runs.
    const coveredIndex = appliedIndex();
    await flush();
    // A snapshot may have replaced the start of the log.
    this.#forgetThrough(raft.status().firstIndex - 1);
    const point = this.#pointThrough(coveredIndex);
    if (point === undefined) return;
    const { index, term } = raft.entriesFrom(point.index, 1)[0] as Entry;
    await truncatePrefix({ index, term });
    raft.compact(index);
    this.#forgetThrough(index);
  }

  /**
   * The last truncation point up to `lastIndex` that leaves the required tail. Undefined if nothing may be truncated
   * yet.
   *
   * While the log is retained for lagging followers, its size and tail are measured from the slowest one's position
   * instead of the log's end. Otherwise a follower that always lags would cause extra flushes.
   */
  #pointThrough(lastIndex: number): TruncationPoint | undefined {
    const { maxLogBytes, logTailBytes, maxAwaitedLogBytes, isAwaited, isSpaceLow } = this.#deps;
    // With low disk space, retain nothing for followers. Retention normally ends when the log grows to its limit, but
    // writes are now rejected, so the log would stop growing and never be truncated.
    const mostKeptBytes = isSpaceLow() ? 0 : maxAwaitedLogBytes;
    const mostLackedBytes = Math.min(mostKeptBytes, MAX_LAG_SHARE * this.#storeBytes);
    const keptFor = this.#positionsOfLaggards().filter((bytes) => this.#appliedBytes - bytes <= mostLackedBytes);
    const endBytes = Math.min(this.#appliedBytes, ...keptFor);
    if (endBytes - this.#truncatedBytes <= maxLogBytes) return undefined;
    const point = this.#points.findLast(({ index, bytes }) => index <= lastIndex && endBytes - bytes >= logTailBytes);
    const mayWait = this.#appliedBytes - this.#truncatedBytes <= mostKeptBytes;
    return point !== undefined && mayWait && isAwaited(point.index) ? undefined : point;
  }

  /** The byte positions of the followers that are behind the tail but can still be served from the log. */
  #positionsOfLaggards(): number[] {
    const { id, firstIndex, peers } = this.#deps.raft.status();
    return (
      peers
        .filter((peer) => peer.id !== id)
        // A new leader has no match index for a member that has not responded yet, such as the restarting old leader,
        // so use the probe position. The drawback is that a new leader also postpones one truncation for a member that
        // has been down for a long time.
        .map(({ state, match, next }) => (state === 'Probe' ? next - 1 : match))
        .filter((index) => index >= firstIndex - 1)
        .map((index) => this.#points.findLast((point) => point.index <= index)?.bytes ?? this.#truncatedBytes)
        .filter((bytes) => this.#appliedBytes - bytes > this.#deps.logTailBytes)
    );
  }

  #forgetThrough(index: number): void {
    const kept = this.#points.findIndex((point) => point.index > index);
    const gone = kept === -1 ? this.#points.length : kept;
    if (gone === 0) return;
    this.#truncatedBytes = this.#points[gone - 1]!.bytes;
    this.#points = this.#points.slice(gone);
  }
}
