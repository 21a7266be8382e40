/**
 * Third-party programs from conda-forge, which builds them from source. They are installed once and cached between
 * runs.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { promisify } from 'node:util';
import { cacheDirectory } from '../../tools/test-runner/cache-directory.ts';

export type CondaProgram = {
  readonly package: string;
  readonly version: string;
  /** The name of the executable, which is the only file used. */
  readonly program: string;
  readonly sha256: string;
};

/** @returns the path of the program, after verifying its checksum */
export async function installed({ package: name, version, program, sha256 }: CondaProgram): Promise<string> {
  const directory = join(cacheDirectory, `${name}-${version}`);
  await mkdir(cacheDirectory, { recursive: true });
  const args = ['create', '--yes', '--quiet', '--prefix', directory, '--override-channels', '--channel', 'conda-forge'];
  await promisify(execFile)('micromamba', [...args, `${name}=${version}`]);
  const path = join(directory, 'bin', program);
  const hash = createHash('sha256');
  await pipeline(createReadStream(path), hash);
  assert.equal(hash.digest('hex'), sha256, `${path} is another program than the one that was tried`);
  return path;
}
