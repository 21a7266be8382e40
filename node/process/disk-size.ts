/** Tells how full the file system under a folder is. */
import { statfs } from 'node:fs/promises';

export type DiskSize = { readonly freeBytes: number; readonly sizeBytes: number };

export async function diskSizeOf(directory: string): Promise<DiskSize> {
  const { bavail, blocks, bsize } = await statfs(directory);
  return { freeBytes: bavail * bsize, sizeBytes: blocks * bsize };
}

/**
 * Answers at once with what was measured last, and measures again for the next question: a disk that hangs must not keep
 * a member from saying how it is. Null before the first measurement, and after one that failed.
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
