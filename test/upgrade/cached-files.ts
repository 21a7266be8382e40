/** Caches the files that a release has written. A release never changes, so only an edit of the recipe outdates them. */
import { hash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { cacheDirectory } from '../../tools/test-runner/cache-directory.ts';
import { packFiles, type StoreFiles, unpackFiles } from './packed-files.ts';
import type { KeptData } from './sample-data.ts';

const RECIPE_HASH = hash(
  'sha256',
  ['packed-files.ts', 'released-data.ts', 'sample-data.ts', '../processes/build-of-format.ts']
    .map((file) => readFileSync(join(import.meta.dirname, file), 'utf8'))
    .join(),
).slice(0, 12);

/**
 * @param target an existing directory for the copy, which the caller may change
 * @param store writes the files if they are not cached
 */
export async function copyCachedFiles(name: string, target: string, store: StoreFiles): Promise<KeptData> {
  const archive = join(cacheDirectory, 'released-data', `${name}-${RECIPE_HASH}.tar.zst`);
  if (!existsSync(archive)) await packFiles(archive, store);
  return unpackFiles(archive, target);
}
