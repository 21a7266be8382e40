/** Creates a directory atomically, so that an interrupted build cannot be mistaken for a release. */
import { chmodSync, existsSync, mkdirSync, mkdtempSync, renameSync, rmdirSync, rmSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';

/**
 * @param directory must be absent or empty
 * @param fill receives the directory to fill and a scratch directory
 */
export async function createDirectoryAtomically(
  directory: string,
  fill: (unfinished: string, work: string) => Promise<void>,
): Promise<void> {
  const target = path.resolve(directory);
  mkdirSync(path.dirname(target), { recursive: true });
  // Create the unfinished directory next to the target, because a rename is atomic only within one file system.
  const unfinished = mkdtempSync(`${target}.unfinished-`);
  const work = mkdtempSync(path.join(os.tmpdir(), 'quorate-release-'));
  try {
    await fill(unfinished, work);
    // mkdtemp makes the directory readable only by its owner. A web server that publishes it runs as another user.
    chmodSync(unfinished, 0o755);
    if (existsSync(target)) rmdirSync(target);
    renameSync(unfinished, target);
  } finally {
    rmSync(unfinished, { recursive: true, force: true });
    rmSync(work, { recursive: true, force: true });
  }
}
