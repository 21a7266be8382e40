/**
 * A file that exists while `--join` is unfinished. The membership cannot tell an interrupted join from a member that is
 * meant to stay a learner.
 */
import { join } from 'node:path';
import { writeRecordFile } from '../data-directory/record-file.ts';
import { systemDisk } from '../data-directory/system-disk.ts';

const NAME = 'joining';

export async function hasJoinMarker(directory: string): Promise<boolean> {
  return (await systemDisk.list(directory)).includes(NAME);
}

export function writeJoinMarker(directory: string): Promise<void> {
  return writeRecordFile(systemDisk, directory, NAME, Buffer.from('--join has not promoted this member yet\n'));
}

export async function removeJoinMarker(directory: string): Promise<void> {
  if (!(await hasJoinMarker(directory))) return;
  await systemDisk.remove(join(directory, NAME));
  await systemDisk.syncDirectory(directory);
}
