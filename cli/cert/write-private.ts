/** Writes the files of `quorate cert`. */
import { mkdir } from 'node:fs/promises';
import { dirname } from 'node:path';
import { writeAtomically } from '../../platform/process/atomic-files.ts';

/** Only the owner can read the file and its directory. */
export async function writePrivate(file: string, content: string): Promise<void> {
  await mkdir(dirname(file), { recursive: true, mode: 0o700 });
  await writeAtomically(file, content, 0o600);
}
