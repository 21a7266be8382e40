/** Derives the clients' share from the resources of the process. The rest remains for the member itself. */
import type { MemoryLimits } from './memory-budget.ts';

export type Resources = { readonly memoryBytes: number; readonly heapBytes: number; readonly openFiles: number };

export type AdmissionLimits = MemoryLimits & { readonly maxConnections: number };

/** RocksDB keeps up to 256 files open. The rest is for the log, snapshots and peers. */
const OWN_OPEN_FILES = 512;
const PLAIN_CONNECTION_BYTES = 12 << 10;
const TLS_CONNECTION_BYTES = 48 << 10;

export function admissionLimits({ memoryBytes, heapBytes, openFiles }: Resources, usesTls: boolean): AdmissionLimits {
  const connectionBytes = usesTls ? TLS_CONNECTION_BYTES : PLAIN_CONNECTION_BYTES;
  const clientFiles = Math.max(openFiles - OWN_OPEN_FILES, openFiles / 2);
  return {
    // Requests and watches live on the heap. Large results are buffers, which do not.
    budgetBytes: Math.floor(Math.min(memoryBytes / 8, heapBytes / 4)),
    maxOversizedBytes: Math.floor(memoryBytes / 4),
    maxConnections: Math.floor(Math.min(clientFiles, memoryBytes / 4 / connectionBytes)),
  };
}
