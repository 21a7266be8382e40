/**
 * Decides which events get an index row, a RocksDB key-value pair that finds the event by key and revision. Each event
 * points to the version that it replaced, so a historical read can walk back from a later event of the key. The index
 * therefore needs only:
 *
 * - all deletes, because a recreated key does not point to its earlier versions;
 * - every few puts, to keep the walk short;
 * - puts of large values, so that a walk does not load large values that it only skips.
 */
import { MAX_KEPT_VALUE_BYTES, type StoredEvent } from './row-values.ts';

/** The first cluster format with a sparse index. Below it, every event is indexed. */
export const SPARSE_INDEX_FORMAT = 4;

const VERSIONS_PER_ROW = 4;

/** @param format the cluster format */
export function isIndexed({ kind, item }: StoredEvent, format: number): boolean {
  if (format < SPARSE_INDEX_FORMAT || kind === 'Delete') return true;
  // A put that creates a key has no previous version to point to.
  if (item.version === 1) return false;
  return item.version % VERSIONS_PER_ROW === 0 || item.value.length > MAX_KEPT_VALUE_BYTES;
}
