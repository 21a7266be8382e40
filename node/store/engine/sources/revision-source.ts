/**
 * Reads the versions of a range that were current at a past revision. A key's trail (trails.ts) starts at its first
 * indexed event after the revision. If there is no such event, it starts at the newest version.
 *
 * The index also finds the keys that were deleted since. If it is full of deletes that do not matter, the read stops
 * scanning it, and takes those keys from recent-deletes.ts.
 */

import { includes, rangeAfter } from '../../keys/key-range.ts';
import type { Keys } from '../../keys/types.ts';
import type { EngineReader, Row } from '../engine.ts';
import { historyKey, indexPrefix, indexRange, keyOfIndex, revisionOfIndex } from '../layout/row-keys.ts';
import {
  decodeEvent,
  decodeIndex,
  type Position,
  type StoredEvent,
  toVersion,
  type Version,
} from '../layout/row-values.ts';
import { type Overlaid, overlay } from './overlay.ts';
import { CurrentSource, type RowSource, within } from './row-source.ts';
import {
  followTrails,
  HISTORY_READS,
  indexedTrail,
  readPastVersions,
  type Trail,
  trailBefore,
  trailFrom,
} from './trails.ts';

const PAGE_ROWS = 1000;
/** The first page of the index is this many times smaller, because it may show that the index is not worth reading. */
const FIRST_PAGE_DIVISOR = 10;
/** The most deleted keys that a read holds in memory at once. */
const MAX_DELETED = { keys: 10_000, keyBytes: 1 << 20 };

/** The trails that override the newest versions, for the keys up to `last`, or to the end of the range if it is null. */
type IndexedPart = { readonly indexed: Overlaid<Trail>[]; readonly last: Buffer | null };

/** Finds the later deletes of the keys that existed at a revision, without the index (memory/recent-deletes.ts). */
export type DeleteFinder = { ofKeysAliveAt(revision: number, maxCount: number): Position[] | null };

type Options = {
  readonly recentDeletes?: DeleteFinder | undefined;
  readonly indexPageRows?: number;
  /** The range's versions from memory, at any state between the revision and the reader's snapshot. */
  readonly resident?: RowSource | undefined;
};

export class RevisionSource implements RowSource {
  readonly reader: EngineReader;
  readonly #revision: number;
  readonly #events: readonly StoredEvent[];
  readonly #recentDeletes: DeleteFinder | undefined;
  readonly #indexPageRows: number;
  readonly #resident: RowSource | undefined;

  /**
   * @param reader a snapshot, because a converted range tombstone moves its keys from the current rows to the index
   * @param events the events that are not in the snapshot, in revision order
   */
  constructor(
    reader: EngineReader,
    revision: number,
    events: readonly StoredEvent[],
    { recentDeletes, indexPageRows = PAGE_ROWS, resident }: Options = {},
  ) {
    this.reader = reader;
    this.#revision = revision;
    this.#events = events;
    this.#recentDeletes = recentDeletes;
    this.#indexPageRows = indexPageRows;
    this.#resident = resident;
  }

  pages(keys: Keys, { pageRows }: { readonly pageRows: number }): AsyncIterable<Version[]> {
    const changed = lastEvents(this.#events, this.#revision);
    return overlay(this.#stored(keys, pageRows), within(changed, keys), false);
  }

  async count(keys: Keys): Promise<number> {
    const changed = within(lastEvents(this.#events, this.#revision), keys);
    let count = 0;
    const stored: AsyncIterable<(Version | Trail)[]> =
      keys.rangeEnd === null ? this.#stored(keys, 1) : this.#trails(keys, PAGE_ROWS);
    for await (const page of overlay(stored, changed, false)) count += page.length;
    return count;
  }

  async *#stored(keys: Keys, pageRows: number): AsyncGenerator<Version[]> {
    if (keys.rangeEnd === null) {
      const [version] = await readPastVersions(this.reader, [{ key: keys.key, revision: this.#revision }]);
      if (version) yield [version];
      return;
    }
    for await (const trails of this.#trails(keys, pageRows)) {
      for (const step of stepsOf(trails))
        yield (await followTrails(this.reader, step)).filter((version) => version !== null);
    }
  }

  async *#trails(keys: Keys, pageRows: number): AsyncGenerator<Trail[]> {
    // One scan serves all parts. Each new scan would make RocksDB skip the same deleted rows again.
    const source = this.#resident ?? new CurrentSource(this.reader, 0, []);
    const newest = this.#fromNewest(source.pages(keys, { descending: false, pageRows }));
    let page: Trail[] = [];
    async function* through(last: Buffer | null): AsyncGenerator<Trail[]> {
      for (;;) {
        const end = last === null ? -1 : page.findIndex(({ key }) => key.compare(last) > 0);
        yield page.splice(0, end === -1 ? page.length : end);
        if (end !== -1) return;
        const next = await newest.next();
        if (next.done) return;
        page = next.value;
      }
    }
    try {
      for await (const { indexed, last } of this.#indexed(keys)) yield* overlay(through(last), indexed, false);
    } finally {
      await newest.return(undefined);
    }
  }

  async *#fromNewest(pages: AsyncIterable<Version[]>): AsyncGenerator<Trail[]> {
    for await (const page of pages) {
      const trails: Trail[] = [];
      for (const version of page) {
        const trail = trailFrom(version, this.#revision);
        if (trail !== null) trails.push(trail);
      }
      yield trails;
    }
  }

  /** Yields consecutive parts of a range, each with its keys that have an indexed event after the revision. */
  async *#indexed(keys: Keys): AsyncGenerator<IndexedPart> {
    // With the newest versions in memory, scanning the index would be most of the work.
    const fewDeleted = this.#resident && (await this.#recentlyDeleted(keys, HISTORY_READS));
    if (fewDeleted) {
      yield { indexed: fewDeleted, last: null };
      return;
    }
    let rest = keys;
    let wastedRows = 0;
    let limit = Math.ceil(this.#indexPageRows / FIRST_PAGE_DIVISOR);
    for (let nextTryRows = limit / 2; ; limit = this.#indexPageRows) {
      const range = indexRange(rest);
      const isEmpty = Buffer.compare(range.from, range.to) >= 0;
      const rows = isEmpty ? [] : await this.reader.scan(range, { limit });
      const indexed = this.#trailsOf(rows);
      if (rows.length < limit) {
        yield { indexed, last: null };
        return;
      }
      wastedRows += rows.filter(({ value }) => decodeIndex(value).isDelete).length;
      wastedRows -= indexed.filter(({ row }) => row !== null).length;
      if (wastedRows >= nextTryRows) {
        nextTryRows = 2 * wastedRows;
        // The recent deletes include those of other ranges, so reading them must not cost more than has been wasted.
        const deleted = await this.#recentlyDeleted(rest, Math.min(wastedRows, MAX_DELETED.keys));
        if (deleted !== null) {
          yield { indexed: deleted, last: null };
          return;
        }
      }
      // The last key's rows may continue beyond this page, so look it up separately.
      const last = keyOfIndex(rows.at(-1)!.key);
      if (indexed.at(-1)?.key.equals(last)) indexed.pop();
      const row = await indexedTrail(this.reader, last, this.#revision);
      if (row !== undefined) indexed.push({ key: last, row });
      yield { indexed, last };
      rest = rangeAfter(rest, last);
    }
  }

  /** The trails of the range's keys that were deleted after the revision, or null if the index must find them. */
  async #recentlyDeleted(keys: Keys, maxCount: number): Promise<Overlaid<Trail>[] | null> {
    const positions = this.#recentDeletes?.ofKeysAliveAt(this.#revision, maxCount) ?? null;
    if (positions === null) return null;
    const trails = new Map<string, Overlaid<Trail>>();
    let keyBytes = 0;
    while (positions.length > 0) {
      const some = positions.splice(0, HISTORY_READS);
      const rows = await this.reader.getMany(some.map(({ revision, sub }) => historyKey(revision, sub)));
      for (const [n, row] of rows.entries()) {
        // The reader's snapshot is older than this delete.
        if (row === null) continue;
        const { item, previous } = decodeEvent(some[n]!, row);
        const { key } = item;
        if (!includes(keys, key)) continue;
        trails.set(key.toString('latin1'), {
          key,
          row: { key, revision: this.#revision, at: previous!, version: null },
        });
        keyBytes += key.length;
      }
      if (keyBytes > MAX_DELETED.keyBytes) return null;
    }
    return [...trails.values()].sort((a, b) => a.key.compare(b.key));
  }

  /** @param rows all index rows of some keys */
  #trailsOf(rows: readonly Row[]): Overlaid<Trail>[] {
    const trails: Overlaid<Trail>[] = [];
    rows.forEach((row, n) => {
      if (!this.#isLater(row)) return;
      const next = rows[n + 1];
      const earlier = next !== undefined && indexPrefix(next.key).equals(indexPrefix(row.key)) ? next : null;
      if (earlier !== null && this.#isLater(earlier)) return;
      const key = keyOfIndex(row.key);
      trails.push({ key, row: trailBefore(key, this.#revision, row, earlier) });
    });
    return trails;
  }

  #isLater(row: Row): boolean {
    return revisionOfIndex(row.key) > this.#revision;
  }
}

/** Splits a page so that following its trails does not read too many values at once. */
function* stepsOf(trails: readonly Trail[]): Iterable<readonly Trail[]> {
  let start = 0;
  let open = 0;
  for (const [n, { version }] of trails.entries()) {
    if (version !== null) continue;
    if (open === HISTORY_READS) {
      yield trails.slice(start, n);
      start = n;
      open = 0;
    }
    open += 1;
  }
  if (start < trails.length) yield trails.slice(start);
}

function lastEvents(events: readonly StoredEvent[], revision: number): Overlaid<Version>[] {
  const last = new Map<string, Overlaid<Version>>();
  for (const event of events) {
    if (event.item.modRevision > revision) break;
    const { key } = event.item;
    last.set(key.toString('latin1'), { key, row: event.kind === 'Delete' ? null : toVersion(event) });
  }
  return [...last.values()].sort((a, b) => a.key.compare(b.key));
}
