/** Caches the files that a release has written. A release never changes, so only an edit of the recipe outdates them. */
import { execFile } from 'node:child_process';
import { hash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { mkdir, mkdtempDisposable, readFile, rename, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { deserialize, serialize } from 'node:v8';
import { cacheDirectory } from '../../tools/test-runner/cache-directory.ts';
import type { KeptData } from './sample-data.ts';

type Description = { readonly kept: KeptData; readonly killedAtMs: number };

const RECIPE_HASH = hash(
  'sha256',
  ['cached-files.ts', 'released-data.ts', 'sample-data.ts', 'sample-users.ts', '../processes/build-of-format.ts']
    .map((file) => readFileSync(join(import.meta.dirname, file), 'utf8'))
    .join(),
).slice(0, 12);

/**
 * @param target an existing directory for the copy, which the caller may change
 * @param store writes the files if they are not cached
 */
export async function copyCachedFiles(
  name: string,
  target: string,
  store: (directory: string) => Promise<KeptData>,
): Promise<KeptData> {
  const archive = join(cacheDirectory, 'released-data', `${name}-${RECIPE_HASH}.tar.gz`);
  if (!existsSync(archive)) {
    await createArchive(archive, async (directory) => {
      const description: Description = { kept: await store(directory), killedAtMs: Date.now() };
      await writeFile(join(directory, 'description'), serialize(description));
    });
  }
  await promisify(execFile)('tar', ['-xzf', archive, '-C', target]);
  const { kept, killedAtMs } = deserialize(await readFile(join(target, 'description'))) as Description;
  // Leases do not age while no member runs.
  return { ...kept, grantedAtMs: kept.grantedAtMs + (Date.now() - killedAtMs) };
}

/** Compressed, because a member preallocates its log. An interrupted run leaves nothing under the final name. */
async function createArchive(archive: string, fill: (directory: string) => Promise<void>): Promise<void> {
  await mkdir(dirname(archive), { recursive: true });
  await using making = await mkdtempDisposable(`${archive}.making-`);
  const [content, unfinished] = [join(making.path, 'content'), join(making.path, 'archive')];
  await mkdir(content);
  await fill(content);
  await promisify(execFile)('tar', ['-czf', unfinished, '-C', content, '.']);
  await rename(unfinished, archive);
}
