/**
 * The archived log of one cluster at a destination. The object `CLUSTER_ID/log/FIRST-LAST.entries` holds the entries
 * from index FIRST to LAST, compressed and optionally encrypted (see archive/).
 * Committed entries are the same on every member, so it is safe for concurrent archivers to write overlapping objects.
 */
import type { Entry } from '../../node/raft/types.ts';
import { encodeLogChunk, readLogChunks } from '../../node/storage/log/chunk-codec.ts';
import { pack, unpack } from '../archive/archive.ts';
import type { ArchiveKeys } from '../archive/encryption.ts';
import type { Catalog } from '../catalog/catalog.ts';
import { type Destination, ObjectExists } from '../destination/types.ts';
import { BackupError } from '../error.ts';
import { chainAfter, firstBefore, lastAfter, lastOf, type Span } from './spans.ts';

/** Entries are packed and read in batches of about this size. */
const CHUNK_BYTES = 256 * 1024;
/** A busy day produces 17,000 objects. Deleting them one by one would take ten minutes. */
const REMOVALS_AT_ONCE = 32;
const NAME = /^(\d{16})-(\d{16})\.entries$/;

export class ArchivedLog {
  readonly #destination: Destination;
  readonly #keys: ArchiveKeys;
  readonly #directory: string;

  constructor({ destination, clusterId, keys }: Catalog) {
    this.#destination = destination;
    this.#keys = keys;
    this.#directory = `${clusterId}/log`;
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

  /** Adds one or more consecutive entries. */
  async add(entries: readonly Entry[]): Promise<void> {
    const name = this.#nameOf({ first: entries[0]!.index, last: entries.at(-1)!.index });
    try {
      await this.#destination.create(name, pack(chunksOf(entries), this.#keys));
    } catch (error) {
      if (!(error instanceof ObjectExists)) throw error;
    }
  }

  /** The entries after an index, up to the first gap. @throws BackupError */
  async *entriesAfter(index: number): AsyncGenerator<readonly Entry[], void> {
    let last = index;
    for (const span of chainAfter(await this.spans(), index)) {
      const name = this.#nameOf(span);
      try {
        for await (const entries of readLogChunks(unpack(this.#destination.read(name), this.#keys))) {
          const fresh = entries.filter((entry) => entry.index > last);
          if (fresh.length === 0) continue;
          if (fresh[0]!.index !== last + 1) break;
          yield fresh;
          last = fresh.at(-1)!.index;
        }
      } catch (error) {
        throw new BackupError(`cannot read ${name}: ${(error as Error).message}`, { cause: error });
      }
      if (last !== span.last)
        throw new BackupError(`cannot use ${name}: its entries do not match the index range in its name`);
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

async function* chunksOf(entries: readonly Entry[]): AsyncGenerator<Uint8Array, void> {
  let number = 1;
  for (let from = 0; from < entries.length; ) {
    let through = from;
    for (let bytes = 0; through < entries.length && bytes < CHUNK_BYTES; through++)
      bytes += entries[through]!.data.length;
    yield encodeLogChunk(entries.slice(from, through), number++);
    from = through;
  }
}
