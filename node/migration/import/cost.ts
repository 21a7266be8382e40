/** The disk space and the time that an import takes. */

/** For the estimate of `quorate etcd check`: the rate for small values (docs/reference/performance.md). */
export const IMPORT_BYTES_PER_SECOND = 10_000_000;

/** Extra disk space for the Raft log's first segment and RocksDB's own files. */
const SPARE_BYTES = 64 << 20;

export const mebibytes = (bytes: number): string => `${Math.ceil(bytes / 2 ** 20)} MiB`;

/** @param reserveBytes the free space below which the member would reject writes after the import */
export function importSpaceBytes(dataBytes: number, reserveBytes: number): number {
  // RocksDB's compactions can temporarily need a second copy of the data. The reserve applies only afterward.
  return dataBytes + Math.max(dataBytes, reserveBytes) + SPARE_BYTES;
}

export function importSpaceProblem(neededBytes: number, freeBytes: number): string | null {
  if (freeBytes >= neededBytes) return null;
  return (
    `the import needs ${mebibytes(neededBytes)} of free disk space, but only ${mebibytes(freeBytes)} is available. ` +
    "Expand the disk, or compact etcd's history and defragment it first"
  );
}
