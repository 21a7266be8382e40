/**
 * Keeps the log short: when it holds more than its limit, the applied state is flushed and what the flush covers is cut,
 * but for a tail that lets slow followers catch up without a snapshot.
 *
 * A large store takes minutes to arrive, so there the log grows further. It does for a follower that gets a snapshot, which would
 * otherwise need one after the other. And it does for one that restarts or stalls, which would be sent gigabytes for some seconds of writes.
 */
import type { Entry, RaftCore } from '../../raft/types.ts';
import type { LogPosition } from '../../storage/types.ts';

export type LogTruncatorDependencies = {
  readonly raft: RaftCore;
  readonly maxLogBytes: number;
  readonly logTailBytes: number;
  readonly maxAwaitedLogBytes: number;
  /** Whether a follower that is sent a snapshot, or has just got one, has yet to get entries through this index. */
  readonly isAwaited: (index: number) => boolean;
  readonly appliedIndex: () => number;
  readonly storeBytes: () => Promise<number>;
  readonly isSpaceLow: () => boolean;
  /** Resolves when everything applied before the call is durable. */
  readonly flush: () => Promise<void>;
  /** Cuts the log at the position; the cut is durable when this resolves. */
  readonly truncatePrefix: (base: LogPosition) => Promise<void>;
  readonly fatal: (error: unknown) => void;
};

/** What an entry costs beside its data, on disk and in memory: a log of many small entries must be cut too. */
const ENTRY_OVERHEAD_BYTES = 128;
/** At how many places, evenly far from each other, a log of the usual limit may be cut. */
const TRUNCATION_POINTS = 64;
/** A follower that lacks more than this share of the store is better served by a snapshot: the log lies in memory. */
const MAX_LAG_SHARE = 1 / 4;

/** A place where the log may be cut: after `index`, through which `bytes` were applied. */
type TruncationPoint = { readonly index: number; readonly bytes: number };

export class LogTruncator {
  readonly #with: LogTruncatorDependencies;
  /** The bytes of all entries that were applied, and of those that were cut since: the log has the difference. */
  #appliedBytes = 0;
  #truncatedBytes = 0;
  #points: readonly TruncationPoint[] = [];
  /** The size of the store when it was last asked for, which it is while a follower lags. */
  #storeBytes = 0;
  #isTruncating = false;

  /** @param restored the entries that the log held at start */
  constructor(dependencies: LogTruncatorDependencies, restored: readonly Entry[]) {
    this.#with = dependencies;
    const appliedIndex = dependencies.appliedIndex();
    for (const { index, data } of restored) if (index <= appliedIndex) this.#count(index, 1, data.length);
  }

  /** Notes entries that were applied, the last one's index and the size of their data, and cuts a log that is too long. */
  noteApplied(lastIndex: number, entries: number, dataBytes: number): void {
    this.#count(lastIndex, entries, dataBytes);
    if (this.#isTruncationDue && this.#pointThrough(lastIndex) !== undefined) this.#beginTruncation();
  }

  /** Makes up for a cut that was put off. The next entry would do that too, but in a cluster at rest none comes. */
  tick(): void {
    if (this.#isTruncationDue) this.#beginTruncation();
  }

  #count(lastIndex: number, entries: number, dataBytes: number): void {
    this.#appliedBytes += dataBytes + entries * ENTRY_OVERHEAD_BYTES;
    const lastBytes = this.#points.at(-1)?.bytes ?? this.#truncatedBytes;
    if (this.#appliedBytes - lastBytes < this.#with.maxLogBytes / TRUNCATION_POINTS) return;
    this.#points = [...this.#points, { index: lastIndex, bytes: this.#appliedBytes }];
  }

  get #isTruncationDue(): boolean {
    return this.#appliedBytes - this.#truncatedBytes > this.#with.maxLogBytes && !this.#isTruncating;
  }

  #beginTruncation(): void {
    this.#isTruncating = true;
    this.#truncatePrefix().then(() => {
      this.#isTruncating = false;
    }, this.#with.fatal);
  }

  async #truncatePrefix(): Promise<void> {
    const { raft, appliedIndex, storeBytes, flush, truncatePrefix } = this.#with;
    if (this.#positionsOfLaggards().length > 0) this.#storeBytes = await storeBytes();
    // A flush is dear, and after an entry larger than the limit there may be nothing to cut for a long time.
    if (this.#pointThrough(appliedIndex()) === undefined) return;
    // The index is read before the flush, which may not cover what is applied while it runs.
    const coveredIndex = appliedIndex();
    await flush();
    // A snapshot may have taken the place of the log's beginning.
    this.#forgetThrough(raft.status().firstIndex - 1);
    const point = this.#pointThrough(coveredIndex);
    if (point === undefined) return;
    const { index, term } = raft.entriesFrom(point.index, 1)[0] as Entry;
    await truncatePrefix({ index, term });
    raft.compact(index);
    this.#forgetThrough(index);
  }

  /**
   * The last place up to `lastIndex` where a cut leaves the wanted tail; none while the log may wait for a follower. Limit and tail
   * count from the slowest follower that the log is kept for, so that one which always lags costs no more flushes than others.
   */
  #pointThrough(lastIndex: number): TruncationPoint | undefined {
    const { maxLogBytes, logTailBytes, maxAwaitedLogBytes, isAwaited, isSpaceLow } = this.#with;
    // A low disk refuses writes, so the log would never grow enough for a follower to be given up.
    const mostKeptBytes = isSpaceLow() ? 0 : maxAwaitedLogBytes;
    const mostLackedBytes = Math.min(mostKeptBytes, MAX_LAG_SHARE * this.#storeBytes);
    const keptFor = this.#positionsOfLaggards().filter((bytes) => this.#appliedBytes - bytes <= mostLackedBytes);
    const endBytes = Math.min(this.#appliedBytes, ...keptFor);
    if (endBytes - this.#truncatedBytes <= maxLogBytes) return undefined;
    const point = this.#points.findLast(({ index, bytes }) => index <= lastIndex && endBytes - bytes >= logTailBytes);
    const mayWait = this.#appliedBytes - this.#truncatedBytes <= mostKeptBytes;
    return point !== undefined && mayWait && isAwaited(point.index) ? undefined : point;
  }

  /** How far each follower has come, in bytes, that the log can still serve and the tail could not. */
  #positionsOfLaggards(): number[] {
    const { id, firstIndex, peers } = this.#with.raft.status();
    return (
      peers
        .filter((peer) => peer.id !== id)
        // A new leader knows no match of a member that has not answered yet, such as the old leader while it restarts. So
        // it also keeps its log, once, for a member that has long been dead.
        .map(({ state, match, next }) => (state === 'Probe' ? next - 1 : match))
        .filter((index) => index >= firstIndex - 1)
        .map((index) => this.#points.findLast((point) => point.index <= index)?.bytes ?? this.#truncatedBytes)
        .filter((bytes) => this.#appliedBytes - bytes > this.#with.logTailBytes)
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
