/** Buffers log entries from a member and archives them every few seconds. */
import type { Entry } from '../../node/raft/types.ts';

/**
 * How long entries are buffered. A member sends a batch, possibly empty, at least every 5 s, so every entry is archived
 * within 10 s.
 */
const GATHER_MS = 4000;
const GATHER_BYTES = 16 * 1024 * 1024;

export type Archiving = {
  /** Archives one or more consecutive entries. Reading pauses until it resolves. */
  readonly add: (entries: readonly Entry[]) => Promise<void>;
  /** Called every few seconds while batches arrive, once everything received is archived. */
  readonly onProgress: () => void;
};

/** @throws errors of `pieces` and `add`. The stream is always closed. */
export async function archiveEntries(
  pieces: AsyncIterator<readonly Entry[]>,
  { add, onProgress }: Archiving,
): Promise<void> {
  let gathered: Entry[] = [];
  let bytes = 0;
  let sinceMs = 0;
  const addGathered = async (): Promise<void> => {
    const entries = gathered;
    gathered = [];
    bytes = 0;
    if (entries.length > 0) await add(entries);
    onProgress();
  };
  try {
    for (;;) {
      const next = await pieces.next();
      if (next.done) break;
      if (gathered.length === 0) sinceMs = performance.now();
      for (const entry of next.value) {
        gathered.push(entry);
        bytes += entry.data.length;
      }
      const isDue = bytes >= GATHER_BYTES || performance.now() - sinceMs >= GATHER_MS;
      if (isDue || gathered.length === 0) await addGathered();
    }
  } finally {
    try {
      // Also archive the entries that arrived before the stream ended.
      if (gathered.length > 0) await addGathered();
    } finally {
      await pieces.return?.();
    }
  }
}
