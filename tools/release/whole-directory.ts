/** Makes a folder that is there whole or not at all: one that was broken off must not look like a release. */
import { chmodSync, existsSync, mkdirSync, mkdtempSync, renameSync, rmdirSync, rmSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';

/**
 * @param directory must be absent or empty
 * @param fill is given the folder to fill, and another one for what it needs meanwhile
 */
export async function makeWhole(
  directory: string,
  fill: (unfinished: string, work: string) => Promise<void>,
): Promise<void> {
  const target = path.resolve(directory);
  mkdirSync(path.dirname(target), { recursive: true });
  // The unfinished folder lies beside the target: only within one file system is a folder renamed at once.
  const unfinished = mkdtempSync(`${target}.unfinished-`);
  const work = mkdtempSync(path.join(os.tmpdir(), 'quorate-release-'));
  try {
    await fill(unfinished, work);
    // Only its owner may read a temporary folder, and a web server is somebody else.
    chmodSync(unfinished, 0o755);
    if (existsSync(target)) rmdirSync(target);
    renameSync(unfinished, target);
  } finally {
    rmSync(unfinished, { recursive: true, force: true });
    rmSync(work, { recursive: true, force: true });
  }
}
