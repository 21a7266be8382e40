/** The first pass over the input: validates it, and collects what only the whole input can show. */
import { crc32 } from 'node:zlib';
import type { Progress } from '../terminal/output.ts';
import type { Entry, Warn } from './entry.ts';

export type Survey = {
  readonly total: number;
  /** Whether the input is known to lack keys of its source. */
  readonly isPartial: boolean;
  /** The prefixes of the exports in the input, and null if it has any other entries. */
  readonly exportPrefixes: readonly (Buffer | null)[];
  /** True for every key that the input has more than once, and for a few others. */
  readonly mayRepeat: (key: Buffer) => boolean;
  /** Whether the entry is from a listing without any value. */
  readonly looksKeysOnly: (entry: Entry) => boolean;
};

export async function surveyEntries(read: (warn: Warn) => AsyncIterable<Entry>, progress: Progress): Promise<Survey> {
  const warnings = new Set<string>();
  const [seen, repeated] = [new KeyFilter(), new KeyFilter()];
  const listingHasValues = new Map<number | undefined, boolean>();
  const exportPrefixes = new Map<string | undefined, Buffer | null>();
  let [total, flaggedCount, emptyCount] = [0, 0, 0];
  let isPartial = false;
  const warn: Warn = (message, cause) => {
    warnings.add(message);
    isPartial ||= cause === 'Partial';
  };
  for await (const { key, value, hasFlags, listingId, exportPrefix } of read(warn)) {
    exportPrefixes.set(exportPrefix?.toString('latin1'), exportPrefix ?? null);
    if (hasFlags) flaggedCount++;
    if (value.length === 0) emptyCount++;
    (seen.mayHave(key) ? repeated : seen).add(key);
    if (listingId !== undefined && !listingHasValues.get(listingId)) listingHasValues.set(listingId, value.length > 0);
    progress.show(`validated ${++total} keys`);
  }
  if (flaggedCount > 0) warnings.add(`Consul's flags are not imported (keys with flags: ${flaggedCount})`);
  if ((total > 0 && emptyCount === total) || [...listingHasValues.values()].includes(false))
    warnings.add('all values are empty, as in the output of --keys-only');
  progress.clear();
  for (const warning of warnings) progress.done(`warning: ${warning}`);
  return {
    total,
    isPartial,
    exportPrefixes: [...exportPrefixes.values()],
    mayRepeat: (key) => repeated.mayHave(key),
    looksKeysOnly: ({ listingId }) => listingHasValues.get(listingId) === false,
  };
}

/** A Bloom filter of 16 MiB with one hash function, because the keys themselves may not fit into memory. */
class KeyFilter {
  readonly #bits = new Uint8Array(2 ** 24);

  add(key: Buffer): void {
    const hash = crc32(key);
    this.#bits[hash >>> 8]! |= 1 << (hash & 7);
  }

  mayHave(key: Buffer): boolean {
    const hash = crc32(key);
    return (this.#bits[hash >>> 8]! & (1 << (hash & 7))) !== 0;
  }
}
