import { memoryLimit } from '../../platform/process/memory-limit.ts';

const MIB = 1 << 20;
const MIN_PART_BYTES = 16 * MIB;
/**
 * S3 allows 10,000 parts, and Azure allows more. `MAX_PARTS` and `PREFERRED_PARTS` stay below the stores' limits,
 * because the object size is an estimate.
 */
const MAX_PARTS = 9_000;
/** Scaleway allows only 1,000 parts. */
const PREFERRED_PARTS = 900;
/**
 * The memory that an upload needs, as a multiple of the part size. An upload holds the current part twice (as chunks
 * and concatenated), plus earlier parts that await garbage collection.
 */
const MEMORY_PER_PART = 8;
const MAX_PREFERRED_BYTES = 1024 * MIB;

/**
 * The part size for a multipart upload. If memory allows, the parts are large enough that their number stays within the
 * limit of every object store.
 */
export function partBytesFor(sizeBytes: number, memoryBytes: number = memoryLimit().bytes): number {
  const preferred = Math.min(sizeBytes / PREFERRED_PARTS, memoryBytes / MEMORY_PER_PART, MAX_PREFERRED_BYTES);
  return Math.ceil(Math.max(MIN_PART_BYTES, sizeBytes / MAX_PARTS, preferred) / MIB) * MIB;
}
