/**
 * Manages all watches of a store. Synced watches receive events as they are applied. A watch that lags or starts in the
 * past catches up when its consumer asks for more. `catchUp` takes the first of six ways that applies:
 *
 * 1. Cached version: the watch has one key, whose newest version is older than the watch's position. It missed nothing.
 * 2. Recent events (recent-events.ts): memory has all events since that position, or all those of the watch's one key.
 * 3. Waiting (waiting-watches.ts): the watch needs events of a large delete that history does not have yet. It tries
 *    again once they exist.
 * 4. Key lookups (key-lookups.ts): the watch is at least `farRevisions` behind, or behind a large delete. If it has
 *    missed too many events for a lookup, it continues with 5 or 6.
 * 5. Near reader (history-reader.ts): the watch is less than `farRevisions` behind, and shares a scan of history.
 * 6. Far reader: a second such scan serves the remaining watches, so that they do not delay those of the first.
 */

import { StoreError } from '../commands/errors.ts';
import type { LaggingWatch, Watch, WatchOptions } from '../commands/types.ts';
import type { AppliedBatch, AppliedEvent } from '../engine/applied-batch.ts';
import type { Version } from '../engine/layout/row-values.ts';
import type { ReadView } from '../engine/store-view.ts';
import type { RangeTombstones } from '../history/range-tombstones.ts';
import type { KeyRanges } from '../keys/key-ranges.ts';
import { HistoryReader, type ReadStore } from './history-reader.ts';
import { KeyLookups } from './key-lookups.ts';
import { startOf } from './position.ts';
import { RecentEvents } from './recent-events.ts';
import { WaitingWatches } from './waiting-watches.ts';
import { WatchGroup } from './watch-group.ts';
import { boundsOf } from './watch-index.ts';
import { type WatchedStore, Watcher, type WatchLimits } from './watcher.ts';

/** If no value is larger than this, many events can be fetched at once, because they total only a few MiB. */
const MAX_SMALL_VALUE_BYTES = 16 << 10;
/** Queuing this many bytes counts as much toward a client's turn as processing one event. */
const BYTES_PER_EVENT_COST = 4 << 10;

/** The newest version of a key. Null: the key does not exist. Undefined: not cached. */
type CachedVersion = (key: Buffer) => Version | null | undefined;

type State = { readonly revision: number; readonly compactedRevision: number };

export class WatchHub implements WatchedStore, ReadStore {
  readonly readView: ReadView;
  readonly synced: WatchGroup;
  readonly waiting: WaitingWatches;
  compactedRevision: number;
  /** The last revision that may have a large value. Any revision from before the store was opened may have one. */
  largeValueRevision: number;
  /** Whether a snapshot is about to replace the store. The watches then pause until the new store's hub adopts them. */
  isHeld = false;
  readonly #limits: WatchLimits;
  readonly #cachedVersion: CachedVersion;
  readonly #all = new Set<Watcher>();
  readonly #nearReader = new HistoryReader(this);
  readonly #farReader = new HistoryReader(this);
  readonly #lookups = new KeyLookups(this, (watcher) => {
    (this.#isFar(watcher) ? this.#farReader : this.#nearReader).add(watcher);
  });
  /** The last revision with a large delete, including one that was still pending when the store opened. */
  #tombstoneRevision: number;
  #recent: RecentEvents;

  constructor(
    readView: ReadView,
    tombstones: RangeTombstones,
    { revision, compactedRevision }: State,
    limits: WatchLimits,
    cachedVersion: CachedVersion,
  ) {
    this.readView = readView;
    this.waiting = new WaitingWatches(tombstones, limits.maxHeldEvents);
    this.synced = new WatchGroup(startOf(revision + 1));
    this.compactedRevision = compactedRevision;
    this.largeValueRevision = revision;
    this.#tombstoneRevision = tombstones.pending.all.at(-1)?.first.revision ?? 0;
    this.#recent = new RecentEvents(revision, limits.recentEvents);
    this.#limits = limits;
    this.#cachedVersion = cachedVersion;
  }

  /** Everything through this revision has been published. */
  get revision(): number {
    return this.synced.position.revision - 1;
  }

  get watcherCount(): number {
    return this.#all.size;
  }

  get unsyncedWatcherCount(): number {
    let count = 0;
    for (const watcher of this.#all) if (watcher.isSlow) count += 1;
    return count;
  }

  /** The slow watches that lag most, in descending order. */
  lagging(limit: number): LaggingWatch[] {
    const worst: LaggingWatch[] = [];
    for (const watcher of this.#all) {
      if (!watcher.isSlow) continue;
      const { client, keys, queuedBytes, nextRevision } = watcher;
      const revisionsBehind = Math.max(0, this.revision + 1 - nextRevision);
      const rank = worst.findLastIndex((other) => other.revisionsBehind >= revisionsBehind) + 1;
      if (rank >= limit) continue;
      worst.splice(rank, 0, {
        client,
        range: { key: keys.key, rangeEnd: keys.rangeEnd },
        revisionsBehind,
        queuedBytes,
      });
      if (worst.length > limit) worst.pop();
    }
    return worst;
  }

  watch(options: WatchOptions): Watch {
    const watcher = new Watcher(this, options, this.#limits);
    this.#all.add(watcher);
    if (watcher.position.revision > this.revision) this.synced.add(watcher);
    return watcher;
  }

  /**
   * Publishes a batch. Its `unlisted` changes were too large for its list of events, so the watches on their keys read
   * the whole batch from history instead.
   */
  applied({ events, unlisted, meta, hasRaisedRevision }: AppliedBatch): void {
    const { revision, compactedRevision } = meta.applied;
    if (unlisted !== null) this.#leaveToHistory(unlisted.ranges, revision);
    // A client that reconnected before the raise may have cached writes that the cluster has lost, so its watch must fail
    // as compacted too.
    if (hasRaisedRevision) for (const watcher of this.synced.watchers) watcher.leave();
    this.compactedRevision = compactedRevision;
    if (this.synced.size > 0) this.synced.give(events, true);
    this.waiting.resumeAfter(events);
    this.synced.position = startOf(revision + 1);
    if (unlisted === null) {
      this.#recent.add(events, revision);
    } else {
      this.#recent = new RecentEvents(revision, this.#limits.recentEvents);
      this.#tombstoneRevision = revision;
      if (unlisted.prewrittenPuts.length > 0) this.largeValueRevision = revision;
    }
    if (events.some(({ event }) => event.item.value.length > MAX_SMALL_VALUE_BYTES)) this.largeValueRevision = revision;
  }

  #leaveToHistory(changed: KeyRanges, revision: number): void {
    for (const watcher of this.synced.watchers) {
      if (watcher.position.revision <= revision && changed.overlaps(watcher.keys)) watcher.leave();
    }
  }

  /** Adopts the watches of `other`, whose store was replaced by a later state of the same log. */
  adopt(other: WatchHub): void {
    for (const watcher of other.#all) {
      watcher.moveTo(this);
      this.#all.add(watcher);
      other.forget(watcher);
    }
  }

  endIfCompacted(watcher: Watcher): boolean {
    const { revision } = watcher.position;
    if (revision >= this.compactedRevision) return false;
    watcher.fail(compacted(revision, this.compactedRevision));
    return true;
  }

  catchUp(watcher: Watcher): number {
    const { keys, position } = watcher;
    // A watch can get a second turn while it waits for a scan.
    this.#leaveReaders(watcher);
    if (this.endIfCompacted(watcher)) return 0;
    if (this.#hasMissedNothing(watcher)) return this.#finishAlone(watcher, []);
    const isRecent = position.revision >= this.#recent.firstRevision;
    const events = isRecent || keys.rangeEnd === null ? this.#recent.since(position, boundsOf(keys)) : [];
    if (isRecent || isFirstChangeSince(events[0], position.revision)) return this.#finishAlone(watcher, events);
    this.#catchUpFromHistory(watcher);
    return events.length;
  }

  /** A key has no event after its newest version. An absent key proves nothing: it may have been deleted at any time. */
  #hasMissedNothing({ keys, position }: Watcher): boolean {
    const newestRevision = keys.rangeEnd === null ? this.#cachedVersion(keys.key)?.modRevision : undefined;
    return newestRevision !== undefined && newestRevision < position.revision;
  }

  #catchUpFromHistory(watcher: Watcher): void {
    if (this.waiting.lacksEvents(watcher)) {
      this.waiting.add(watcher);
      return;
    }
    // Look up by key after a large delete too, because even a few revisions may then have millions of events to scan.
    if (this.#isFar(watcher) || watcher.position.revision <= this.#tombstoneRevision) this.#lookups.add(watcher);
    else this.#nearReader.add(watcher);
  }

  #isFar({ position }: Watcher): boolean {
    return this.revision - position.revision >= this.#limits.farRevisions;
  }

  promote(group: WatchGroup): boolean {
    if (group.position.revision < this.#recent.firstRevision) return false;
    this.#finish(group, this.#recent.since(group.position));
    return true;
  }

  endCompacted(group: WatchGroup): void {
    if (group.position.revision >= this.compactedRevision) return;
    for (const watcher of group.watchers) {
      const nextRevision = Math.max(group.position.revision, watcher.position.revision);
      if (nextRevision < this.compactedRevision) watcher.fail(compacted(nextRevision, this.compactedRevision));
    }
  }

  /** Delivers the remaining events to a group. Each watch whose queue has space for them becomes synced. */
  #finish(group: WatchGroup, events: readonly AppliedEvent[]): void {
    group.give(events, true);
    for (const watcher of group.watchers) {
      group.remove(watcher);
      this.#keepUp(watcher);
    }
  }

  /** Delivers the remaining events to a single watch. Most reconnecting watches have missed none and need no group. */
  #finishAlone(watcher: Watcher, events: readonly AppliedEvent[]): number {
    if (events.length === 0) {
      this.#keepUp(watcher);
      return 0;
    }
    const alone = new WatchGroup(watcher.position);
    alone.add(watcher);
    this.#finish(alone, events);
    return events.length + Math.floor(watcher.queuedBytes / BYTES_PER_EVENT_COST);
  }

  #keepUp(watcher: Watcher): void {
    this.synced.add(watcher);
    watcher.caughtUp();
  }

  forget(watcher: Watcher): void {
    this.#all.delete(watcher);
    watcher.group?.remove(watcher);
    this.#leaveReaders(watcher);
  }

  #leaveReaders(watcher: Watcher): void {
    this.waiting.forget(watcher);
    this.#lookups.forget(watcher);
    this.#nearReader.forget(watcher);
    this.#farReader.forget(watcher);
  }

  fail(error: Error, which: 'All' | 'NeedingPrimary'): void {
    for (const watcher of this.#all) {
      if (which === 'NeedingPrimary' && !watcher.needsPrimary) continue;
      this.#leaveReaders(watcher);
      watcher.fail(error);
    }
  }

  close(): void {
    for (const watcher of this.#all) watcher.close();
  }
}

/** Whether the event has replaced a version from before this revision, so that its key has no other event in between. */
function isFirstChangeSince(applied: AppliedEvent | undefined, revision: number): boolean {
  const replacedRevision = applied?.event.previous?.revision;
  return replacedRevision !== undefined && replacedRevision < revision;
}

function compacted(revision: number, compactedRevision: number): StoreError {
  const message = `revision ${revision} is compacted: the oldest revision that can be watched is ${compactedRevision}`;
  return new StoreError('compacted', message, compactedRevision);
}
