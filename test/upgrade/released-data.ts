/** The sample data as a release stores it. A release never changes, so the files are cached between runs. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { hash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { cp, mkdir, mkdtempDisposable, readFile, rename, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { deserialize, serialize } from 'node:v8';
import type { Release } from '../../tools/release/releases.ts';
import { cacheDirectory } from '../../tools/test-runner/cache-directory.ts';
import { Program } from '../cli/testing/program.ts';
import { LocalCluster, type Member } from '../harness/local-cluster.ts';
import { buildOfFormat } from '../processes/build-of-format.ts';
import { releasedTree } from './released-tree.ts';
import { type KeptData, writeData } from './sample-data.ts';

export type ReleasedData = {
  /** The data directory of a cluster's only member, which was killed. Its unflushed state is only in the log. */
  readonly dataDirectory: string;
  readonly snapshotFile: string;
  readonly kept: KeptData;
};

type Description = { readonly kept: KeptData; readonly killedAtMs: number };

/** An edit of the files that decide what is stored makes the cached data obsolete. */
const RECIPE_HASH = hash(
  'sha256',
  ['released-data.ts', 'sample-data.ts', '../processes/build-of-format.ts']
    .map((file) => readFileSync(join(import.meta.dirname, file), 'utf8'))
    .join(),
).slice(0, 12);

/** @param target an existing directory for the copy, which the caller may change */
export async function copyReleasedData(release: Release, format: number, target: string): Promise<ReleasedData> {
  const archive = join(cacheDirectory, 'released-data', `${release.commit}-format-${format}-${RECIPE_HASH}.tar.gz`);
  if (!existsSync(archive)) await createArchive(archive, (directory) => storeData(release, format, directory));
  await promisify(execFile)('tar', ['-xzf', archive, '-C', target]);
  const { dataDirectory, snapshotFile, descriptionFile } = pathsIn(target);
  const { kept, killedAtMs } = deserialize(await readFile(descriptionFile)) as Description;
  // Leases do not age while no member runs.
  const grantedAtMs = kept.grantedAtMs + (Date.now() - killedAtMs);
  return { dataDirectory, snapshotFile, kept: { ...kept, grantedAtMs } };
}

async function storeData(release: Release, format: number, directory: string): Promise<void> {
  const { dataDirectory, snapshotFile, descriptionFile } = pathsIn(directory);
  await using build = await buildOfFormat(await releasedTree(release), format);
  const cluster = await LocalCluster.form(1, [], build.program);
  try {
    const [member] = cluster.members as [Member];
    assert.equal((await cluster.reportedStatusOf(member)).cluster_format, format);
    const kept = await writeData(cluster.client());
    const saved = await new Program(build.program, ['snapshot', 'save', snapshotFile, `--endpoints=${member.url}`])
      .ended;
    assert.equal(saved.code, 0, saved.stderr);
    await cluster.kill(member);
    await writeFile(descriptionFile, serialize({ kept, killedAtMs: Date.now() } satisfies Description));
    await cp(member.directory, dataDirectory, { recursive: true });
  } finally {
    await cluster.remove();
  }
}

function pathsIn(directory: string): Record<'dataDirectory' | 'snapshotFile' | 'descriptionFile', string> {
  return {
    dataDirectory: join(directory, 'data'),
    snapshotFile: join(directory, 'snapshot'),
    descriptionFile: join(directory, 'description'),
  };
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
