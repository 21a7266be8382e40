/** Packs the files that a release has written, and a description of their data, into one archive. */
import { execFileSync } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { deserialize, serialize } from 'node:v8';
import { zstdCompressSync, zstdDecompressSync } from 'node:zlib';
import { writeAtomically } from '../../platform/process/atomic-files.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import type { KeptData } from './sample-data.ts';

/** Writes the files into an empty directory. */
export type StoreFiles = (directory: string) => Promise<KeptData>;

type Description = { readonly kept: KeptData; readonly killedAtMs: number };

/** RocksDB never reads its text logs, which contain the paths of this machine. */
const TAR_FLAGS = ['--exclude=LOG', '--exclude=LOG.old.*', '--numeric-owner'];

export async function packFiles(archive: string, store: StoreFiles): Promise<void> {
  await using content = await temporaryDirectory();
  const description: Description = { kept: await store(content.path), killedAtMs: Date.now() };
  await writeFile(join(content.path, 'description'), serialize(description));
  const tar = execFileSync('tar', ['-cf', '-', ...TAR_FLAGS, '-C', content.path, '.'], { maxBuffer: 2 ** 30 });
  // Nearly all bytes are the zeros of the preallocated log.
  await writeAtomically(archive, zstdCompressSync(tar));
}

/** @param target an existing directory */
export async function unpackFiles(archive: string, target: string): Promise<KeptData> {
  const input = zstdDecompressSync(await readFile(archive));
  execFileSync('tar', ['-xf', '-', '--no-same-owner', '-C', target], { input });
  const { kept, killedAtMs } = deserialize(await readFile(join(target, 'description'))) as Description;
  // Leases do not age while no member runs.
  return { ...kept, grantedAtMs: kept.grantedAtMs + (Date.now() - killedAtMs) };
}
