/** Reports the size and free space of a directory's file system. */
import type { StatsFs } from 'node:fs';
import { statfs } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';

const MAX_WAIT_MS = 1000;

export type DiskSize = { readonly freeBytes: number; readonly sizeBytes: number };

export async function diskSizeOf(directory: string): Promise<DiskSize> {
  return diskSizeIn(await statfs(directory));
}

/** Block counts are in units of `frsize`. On virtiofs, `bsize` is 256 times as large. */
export function diskSizeIn({ bavail, blocks, frsize }: Pick<StatsFs, 'bavail' | 'blocks' | 'frsize'>): DiskSize {
  return { freeBytes: bavail * frsize, sizeBytes: blocks * frsize };
}

/**
 * Returns a function that immediately returns the last measurement and starts a new one, so that a hung disk cannot
 * block status requests. It returns null before the first measurement and after a failed one.
 */
export function lastMeasured(measure: () => Promise<DiskSize>): () => DiskSize | null {
  let last: DiskSize | null = null;
  let isMeasuring = false;
  const measureAgain = async (): Promise<void> => {
    if (isMeasuring) return;
    isMeasuring = true;
    last = await measure().catch(() => null);
    isMeasuring = false;
  };
  void measureAgain();
  return () => {
    void measureAgain();
    return last;
  };
}

/** Returns a function that waits briefly for a new measurement, so that a hung disk cannot block a metrics scrape. */
export function freshUnlessHung(measure: () => Promise<DiskSize>): () => Promise<DiskSize> {
  let last: DiskSize = { freeBytes: Number.NaN, sizeBytes: Number.NaN };
  let measuring: Promise<void> | null = null;
  return async () => {
    // Scrapes run one at a time, so they share the wait for a hung measurement instead of each starting its own.
    measuring ??= Promise.race([
      measure()
        .then((size) => {
          last = size;
        })
        .finally(() => {
          measuring = null;
        }),
      sleep(MAX_WAIT_MS, undefined, { ref: false }),
    ]);
    await measuring;
    return last;
  };
}
