/** Reports the size and free space of a directory's file system. */
import { statfs } from 'node:fs/promises';

export type DiskSize = { readonly freeBytes: number; readonly sizeBytes: number };

export async function diskSizeOf(directory: string): Promise<DiskSize> {
  const { bavail, blocks, bsize } = await statfs(directory);
  return { freeBytes: bavail * bsize, sizeBytes: blocks * bsize };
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
