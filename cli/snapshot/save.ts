/** Saves a backup to standard output, or to a file that gets its final name only when it is complete. */
import { existsSync } from 'node:fs';
import { open } from 'node:fs/promises';
import type { SnapshotSummary } from '../../node/data-directory/snapshot-format/snapshot-chain.ts';
import { verifiedChunks } from '../../node/data-directory/snapshot-format/verified-chunks.ts';
import { createAtomically } from '../../platform/process/atomic-files.ts';
import { syncFile } from '../../platform/process/sync-file.ts';
import { UserError } from '../../platform/text/user-error.ts';

type Received = AsyncIterable<Uint8Array>;
type Write = (chunk: Uint8Array) => Promise<void>;
type OnProgress = (sizeBytes: number) => void;

/**
 * @throws UserError if the file exists
 * @throws SnapshotDamaged or NewerFormat if the snapshot fails verification
 */
export function saveToFile(
  file: string,
  received: () => Promise<Received>,
  onProgress: OnProgress,
): Promise<SnapshotSummary> {
  return createSnapshotFile(file, async (write) => copyVerified(await received(), write, onProgress));
}

export function saveToOutput(
  output: NodeJS.WritableStream,
  received: Received,
  onProgress: OnProgress,
): Promise<SnapshotSummary> {
  return copyVerified(received, (chunk) => writeChunk(output, chunk), onProgress);
}

/**
 * @param fill requests, writes and verifies the snapshot. It runs only once the file is open, because an unread response
 *   would keep the process alive.
 * @throws UserError if the file exists
 */
export async function createSnapshotFile<T>(
  file: string,
  fill: (write: Write, unfinished: string) => Promise<T>,
): Promise<T> {
  if (existsSync(file))
    throw new UserError(`${file} already exists, and snapshots are never overwritten: choose another name`);
  return createAtomically(file, async (unfinished) => {
    await using output = await open(unfinished, 'wx', 0o600);
    const result = await fill((chunk) => output.writeFile(chunk), unfinished);
    await syncFile(output);
    return result;
  });
}

/** Waits until the chunk is written, so that a slow reader does not increase memory use. */
export function writeChunk(output: NodeJS.WritableStream, chunk: Uint8Array): Promise<void> {
  return new Promise((resolve, reject) => {
    output.write(chunk, (error) => (error ? reject(error) : resolve()));
  });
}

async function copyVerified(received: Received, write: Write, onProgress: OnProgress): Promise<SnapshotSummary> {
  // Close the stream if the disk is full or the reader exits, so that the member stops sending.
  await using chunks = verifiedChunks(received);
  let sizeBytes = 0;
  for (;;) {
    const next = await chunks.next();
    if (next.done === true) return next.value;
    const { bytes } = next.value;
    await write(bytes);
    sizeBytes += bytes.length;
    onProgress(sizeBytes);
  }
}
