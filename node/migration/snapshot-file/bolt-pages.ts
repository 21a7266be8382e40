/**
 * The file layout of bbolt, etcd's storage engine (go.etcd.io/bbolt, `internal/common`). Each field is listed with its
 * byte offset. Integers are little-endian:
 *
 *   page            0 page ID u64 · 8 kind u16 · 10 element count u16 · 12 overflow pages u32 · 16 elements
 *   branch element  0 key offset from this element u32 · 4 key size u32 · 8 child page ID u64
 *   leaf element    0 bucket flag u32 · 4 key offset u32 · 8 key size u32 · 12 value size u32 (value follows key)
 *   meta            16 magic u32 · 20 version u32 · 24 page size u32 · 32 root page u64 · 48 freelist page u64 ·
 *                   56 pages in use u64 · 64 transaction u64 · 72 FNV-1a 64 of the preceding 56 bytes
 *   bucket          the value of a leaf element: 0 root page u64 · 8 sequence u64; if root is 0, an inline page follows
 *
 * Pages 0 and 1 are meta pages, and the one with the later transaction applies. An etcd snapshot ends with the SHA-256
 * of all pages.
 */

export const BRANCH = 1;
export const LEAF = 2;
export const META = 4;
export const FREE_LIST = 16;

export const PAGE_HEAD_BYTES = 16;
export const ELEMENT_BYTES = 16;
/** Offsets in a meta page: start, checksum and end. */
export const META_START = 16;
export const META_CHECKSUM = 72;
export const META_END = 80;
export const MAGIC = 0xed0c_daed;
export const VERSION = 2;
export const SHA256_BYTES = 32;

/** An entry of a bucket. */
export type Entry = { readonly key: Buffer; readonly value: Buffer };

/** The FNV-1a checksum that a meta page must carry. */
export function metaChecksum(page: Buffer): bigint {
  let hash = 0xcbf2_9ce4_8422_2325n;
  for (const byte of page.subarray(META_START, META_CHECKSUM))
    hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100_0000_01b3n);
  return hash;
}
