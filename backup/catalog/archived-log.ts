/**
 * The archived log of one timeline. The object `log/FIRST-LAST.entries` holds the entries
 * from index FIRST to LAST, compressed and optionally encrypted (see archive/).
 * Committed entries are the same on every member, so it is safe for concurrent archivers to write overlapping objects.
 * Each object names the writer of the preceding entry, so a reader never joins entries of two histories.
 */

import { encodeLogChunk, readLogChunks } from '../../node/data-directory/log/chunk-codec.ts';
import { type Entry, EntryKind } from '../../node/raft/types.ts';
import { writerOf } from '../../node/store/cluster/index.ts';
import { originOf } from '../../node/store/codec/index.ts';
import { DamagedRecord, UnknownEntry } from '../../node/store/commands/index.ts';
import { redactEntry } from '../../node/store/engine/index.ts';
import { pack, unpack } from '../archive/archive.ts';
import type { ArchiveKeys } from '../archive/encryption.ts';
import { type Destination, ObjectExists, StoreUnavailable } from '../destination/types.ts';
import { BackupError } from '../error.ts';
import type { Catalog } from './catalog.ts';
import { chainAfter, firstBefore, lastAfter, lastOf, type Span } from './spans.ts';

/** Entries are packed and read in batches of about this size. */
const CHUNK_BYTES = 256 * 1024;
/** A busy day produces 17,000 objects. Deleting them one by one would take ten minutes. */
const REMOVALS_AT_ONCE = 32;
const NAME = /^(\d{16})-(\d{16})\.entries$/;

/** An entry, its writer (node/store/cluster/lineage.ts) and that of the entry before it. An unknown writer is null. */
export type ArchivedEntry = {
  readonly entry: Entry;
  readonly writer: number | null;
  readonly previousWriter: number | null;
};

/** Consecutive entries, and the writer of the entry before them. */
type Batch = { readonly entries: readonly Entry[]; readonly previousWriter: number | null };

export class ArchivedLog {
  readonly #destination: Destination;
  readonly #keys: ArchiveKeys;
  readonly #directory: string;

  constructor({ destination, directory, keys }: Catalog) {
    this.#destination = destination;
    this.#keys = keys;
    this.#directory = `${directory}/log`;
  }

  /** The index range of each object, unordered. This is slow if the archive covers weeks. */
  async spans(): Promise<readonly Span[]> {
    const names = await this.#destination.list(this.#directory);
    return names.flatMap((name) => {
      const [, first, last] = NAME.exec(name) ?? [];
      return first === undefined ? [] : [{ first: Number(first), last: Number(last) }];
    });
  }

  /** The highest archived index; 0 if the archive is empty. */
  async last(): Promise<number> {
    return lastOf(await this.spans());
  }

  /** The last index of the contiguous run of entries after `index`, or `index` itself if there is no such run. */
  async lastAfter(index: number): Promise<number> {
    return lastAfter(await this.spans(), index);
  }

  /**
   * Finds the gapless run of archived entries that ends at `index`, and returns the index just before that run. The
   * archive always lags a little, so missing entries at its end do not count as a gap.
   */
  async contiguousAfter(index: number): Promise<number> {
    const spans = await this.spans();
    return spans.length === 0 ? index : firstBefore(spans, Math.min(index, lastOf(spans))) - 1;
  }

  /** Whether the archive has a gap somewhere after this index. */
  async hasGapAfter(index: number): Promise<boolean> {
    const spans = await this.spans();
    return lastAfter(spans, index) < lastOf(spans);
  }

  /**
   * Adds one or more consecutive entries.
   * @returns false if an object with the same indexes holds the entries of another history
   */
  async add(entries: readonly Entry[], previousWriter: number | null = null): Promise<boolean> {
    const span = { first: entries[0]!.index, last: entries.at(-1)!.index };
    const metadata = previousWriter === null ? {} : { previous_writer: previousWriter };
    try {
      await this.#destination.create(this.#nameOf(span), pack(chunksOf(entries), this.#keys, metadata));
      return true;
    } catch (error) {
      if (!(error instanceof ObjectExists)) throw error;
      const stored = await this.#find(span, span.last);
      if (stored === null) return true;
      return (
        isSameEntry(stored.entry, entries.at(-1)!) && mayMatch(stored.writer, writerAfter(entries, previousWriter))
      );
    }
  }

  /** The last entry at or before an index, from each readable object that has it. A clone's copy can differ. */
  async newestThrough(index: number, spans?: readonly Span[]): Promise<readonly ArchivedEntry[]> {
    const earlier = (spans ?? (await this.spans())).filter(({ first }) => first <= index);
    const found = Math.min(index, lastOf(earlier));
    const copies = await Promise.all(
      earlier.filter(({ last }) => last >= found).map((span) => this.#find(span, found)),
    );
    return copies.filter((copy) => copy !== null);
  }

  /**
   * The entries that continue a state, up to the first gap.
   * @param writer the writer of the entry at `index`
   * @throws BackupError
   */
  async *entriesAfter(index: number, writer: number | null = null): AsyncGenerator<readonly Entry[], void> {
    const reached = { index, writer };
    const usable = new Set(await this.spans());
    for (let chain = chainAfter([...usable], index).toReversed(); chain.length > 0;) {
      const span = chain.pop()!;
      if (yield* this.#readAfter(span, reached)) continue;
      usable.delete(span);
      chain = chainAfter([...usable], reached.index).toReversed();
    }
  }

  /** Yields an object's entries after `reached`, and advances it. Returns false if the object is of another history. */
  async *#readAfter(
    span: Span,
    reached: { index: number; writer: number | null },
  ): AsyncGenerator<readonly Entry[], boolean> {
    const name = this.#nameOf(span);
    try {
      for await (const { entries, previousWriter } of this.#read(span)) {
        const from = entries.findIndex(({ index }) => index > reached.index);
        if (from === -1) continue;
        if (entries[from]!.index !== reached.index + 1) break;
        if (!mayMatch(reached.writer, writerAfter(entries.slice(0, from), previousWriter))) return false;
        const fresh = entries.slice(from);
        yield fresh;
        reached.index = fresh.at(-1)!.index;
        reached.writer = writerAfter(fresh, reached.writer);
      }
    } catch (error) {
      throw new BackupError(`cannot read ${name}: ${(error as Error).message}`, { cause: error });
    }
    if (reached.index === span.last) return true;
    throw new BackupError(`cannot use ${name}: its entries do not match the index range in its name`);
  }

  async #find(span: Span, index: number): Promise<ArchivedEntry | null> {
    try {
      for await (const { entries, previousWriter } of this.#read(span)) {
        const at = entries.findIndex((entry) => entry.index === index);
        const writerOfFirst = (count: number): number | null => writerAfter(entries.slice(0, count), previousWriter);
        if (at !== -1) return { entry: entries[at]!, writer: writerOfFirst(at + 1), previousWriter: writerOfFirst(at) };
      }
    } catch (error) {
      // A corrupt object or a retired encryption key must not prevent new backups.
      if (error instanceof StoreUnavailable) throw error;
    }
    return null;
  }

  async *#read(span: Span): AsyncGenerator<Batch, void> {
    let previousWriter: number | null = null;
    const content = unpack(this.#destination.read(this.#nameOf(span)), this.#keys, (metadata) => {
      previousWriter = metadata.previous_writer ?? null;
    });
    for await (const entries of readLogChunks(content)) {
      yield { entries, previousWriter };
      previousWriter = writerAfter(entries, previousWriter);
    }
  }

  /** Removes the objects whose entries are all at or before this index. */
  async removeThrough(index: number): Promise<void> {
    const unneeded = (await this.spans()).filter(({ last }) => last <= index);
    for (let from = 0; from < unneeded.length; from += REMOVALS_AT_ONCE) {
      const some = unneeded.slice(from, from + REMOVALS_AT_ONCE);
      await Promise.all(some.map((span) => this.#destination.remove(this.#nameOf(span))));
    }
  }

  #nameOf({ first, last }: Span): string {
    const [from, through] = [first, last].map((index) => String(index).padStart(16, '0'));
    return `${this.#directory}/${from}-${through}.entries`;
  }
}

/** The writer of the last of these consecutive entries. */
export function writerAfter(entries: readonly Entry[], previousWriter: number | null): number | null {
  const lastProposal = entries.findLastIndex(({ data }) => data.length > 0);
  return entries.slice(Math.max(0, lastProposal)).reduce((previous, { index, term, kind, data }) => {
    const origin = originOf(data);
    const isConfiguration = kind === EntryKind.Configuration;
    return writerOf({ index, term, isConfiguration, proposal: origin === null ? null : { origin } }, previous);
  }, previousWriter);
}

export function isSameEntry(a: Entry, b: Entry): boolean {
  return (
    a.term === b.term && a.kind === b.kind && (Buffer.compare(a.data, b.data) === 0 || differsOnlyInRedaction(a, b))
  );
}

/** Members of release 0.11.0 and earlier send the signing key where later ones send its stand-in. */
function differsOnlyInRedaction(a: Entry, b: Entry): boolean {
  try {
    return Buffer.compare(redactEntry(a.data), redactEntry(b.data)) === 0;
  } catch (error) {
    if (error instanceof UnknownEntry || error instanceof DamagedRecord) return false;
    throw error;
  }
}

/** Releases before 0.3.0 record no writers, and their archives must stay restorable. */
function mayMatch(a: number | null, b: number | null): boolean {
  return a === null || b === null || a === b;
}

async function* chunksOf(entries: readonly Entry[]): AsyncGenerator<Uint8Array, void> {
  let number = 1;
  for (let from = 0; from < entries.length;) {
    let through = from;
    for (let bytes = 0; through < entries.length && bytes < CHUNK_BYTES; through++)
      bytes += entries[through]!.data.length;
    yield encodeLogChunk(entries.slice(from, through), number++);
    from = through;
  }
}
