/** Saves a backup to standard output, or to a file that gets its final name only when it is complete. */
import { existsSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { createAtomically } from '../../cli/terminal/atomic-files.ts';
import type { SnapshotSummary } from '../../node/data-directory/snapshot-format/snapshot-chain.ts';
import { verifiedChunks } from '../../node/data-directory/snapshot-format/verified-chunks.ts';
import { syncFile } from '../../node/process/sync-file.ts';
import { UserError } from '../../node/text/user-error.ts';

type Received = AsyncIterable<Uint8Array>;
type OnProgress = (sizeBytes: number) => void;

/**
 * @throws UserError if the file exists
 * @throws SnapshotDamaged or NewerFormat if the snapshot fails verification
 */
export async function saveToFile(
  file: string,
  received: () => Promise<Received>,
  onProgress: OnProgress,
): Promise<SnapshotSummary> {
  if (existsSync(file)) throw new UserError(`${file} already exists; choose another name for the snapshot`);
  return createAtomically(file, async (unfinished) => {
    const output = await open(unfinished, 'wx', 0o600);
    try {
      const facts = await passOn(await received(), (chunk) => output.writeFile(chunk), onProgress);
      await syncFile(output);
      return facts;
    } finally {
      await output.close();
    }
  });
}

/** Writes the backup to standard output with backpressure, so that a slow reader does not increase memory use. */
export function saveToOutput(
  output: NodeJS.WritableStream,
  received: Received,
  onProgress: OnProgress,
): Promise<SnapshotSummary> {
  const write = (chunk: Buffer): Promise<void> =>
    new Promise((resolve, reject) => {
      output.write(chunk, (error) => (error ? reject(error) : resolve()));
    });
  return passOn(received, write, onProgress);
}

async function passOn(
  received: Received,
  write: (chunk: Buffer) => Promise<void>,
  onProgress: OnProgress,
): Promise<SnapshotSummary> {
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
