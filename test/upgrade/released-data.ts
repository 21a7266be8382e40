/**
 * The sample data as a release stores it. Each data directory belongs to a cluster's only member, which was killed, so
 * its unflushed state is only in the log.
 */
import assert from 'node:assert/strict';
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import type { Client } from '../../client/index.ts';
import { type Release, releaseName } from '../../tools/release/releases.ts';
import { Program } from '../cli/testing/program.ts';
import { LocalCluster, type Member } from '../harness/local-cluster.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { buildOfFormat } from '../processes/build-of-format.ts';
import { copyCachedFiles } from './cached-files.ts';
import { programOf, releasedTree } from './released-tree.ts';
import { type KeptData, writeData } from './sample-data.ts';
import { addUsers, enableAuthentication } from './sample-users.ts';

export const QUOTA_PREFIX = 'limited/';

/** Log archiving appeared together with format 4. */
export const hasArchives = (release: Release): boolean => release.newestFormat >= 4;
export const hasQuotas = (release: Release): boolean => release.newestFormat >= 5;
export const hasStandbys = (release: Release): boolean => release.newestFormat >= 5;

/** Creates `data`, a data directory in the given format, and `snapshot`. */
export function copyKeys(release: Release, format: number, target: string): Promise<KeptData> {
  return copyCachedFiles(`${release.commit}-format-${format}`, target, async (directory) => {
    await using build = await buildOfFormat(await releasedTree(release), format);
    await using cleanup = new AsyncDisposableStack();
    const { cluster, member } = await startCluster(build.program, cleanup);
    assert.equal((await cluster.reportedStatusOf(member)).cluster_format, format);
    const kept = await writeData(cluster.client());
    await succeed(build.program, ['snapshot', 'save', join(directory, 'snapshot'), `--endpoints=${member.url}`]);
    await killAndCopy(cluster, join(directory, 'data'));
    return kept;
  });
}

/** The committed archive of the files that `storeSample` has written. */
export function captureOf(release: Release): string {
  return join(import.meta.dirname, 'captured', `${releaseName(release)}.tar.zst`);
}

/**
 * Creates `data`, a data directory with authentication and a full quota, `snapshot` and `archive`. The archive's only
 * backup is empty, so a restore must replay the keys, the users and the quota from the log.
 */
export async function storeSample(release: Release, directory: string): Promise<KeptData> {
  const program = programOf(await releasedTree(release));
  await using cleanup = new AsyncDisposableStack();
  const { cluster, member } = await startCluster(program, cleanup);
  const write = async (): Promise<KeptData> => {
    await addUsers(member.url);
    if (hasQuotas(release)) await fillQuota(cluster.client());
    return writeData(cluster.client());
  };
  const kept = await (hasArchives(release) ? archiving(program, member, join(directory, 'archive'), write) : write());
  await succeed(program, ['snapshot', 'save', join(directory, 'snapshot'), `--endpoints=${member.url}`]);
  await enableAuthentication(member.url);
  await killAndCopy(cluster, join(directory, 'data'));
  return kept;
}

/** Creates the data directories `source` and `standby`, and after their switchover, `fenced` and `promoted`. */
export function copyStandbys(release: Release, target: string): Promise<KeptData> {
  return copyCachedFiles(`${release.commit}-standbys`, target, async (directory) => {
    const program = programOf(await releasedTree(release));
    await using cleanup = new AsyncDisposableStack();
    const [source, standby] = [await startCluster(program, cleanup), await startCluster(program, cleanup)];
    const follow = ['follow', source.member.url, `--endpoints=${standby.member.url}`];
    const kept = await writeData(source.cluster.client());
    {
      await using _follower = new Program(program, follow);
      // The second key can only arrive after the first copy is complete.
      for (const key of ['copied', 'replicated']) {
        await source.cluster.client().put(key, 'x');
        await until(`${key} to arrive`, () => standby.cluster.client(undefined, { allowStandby: true }).get(key), {
          retryOnError: true,
        });
      }
    }
    for (const [name, { cluster, member }] of Object.entries({ source, standby })) {
      await killAndCopy(cluster, join(directory, name));
      cluster.restart(member, program);
      await cluster.leader();
    }
    await succeed(program, [...follow, release.newestFormat < 8 ? '--switch' : '--switchover']);
    await killAndCopy(source.cluster, join(directory, 'fenced'));
    await killAndCopy(standby.cluster, join(directory, 'promoted'));
    return kept;
  });
}

async function fillQuota(client: Client): Promise<void> {
  await client.setLimit(QUOTA_PREFIX, { keys: 1 });
  await client.put(`${QUOTA_PREFIX}first`, 'x');
}

/** Takes a backup, and then archives the log until it contains everything that `write` has written. */
async function archiving(
  program: string,
  member: Member,
  archive: string,
  write: () => Promise<KeptData>,
): Promise<KeptData> {
  const options = [`--to=${archive}`, `--endpoints=${member.url}`];
  await succeed(program, ['backup', 'run', ...options]);
  await using archiver = new Program(program, ['backup', 'follow', ...options]);
  await archiver.printed('archiving the log');
  const kept = await write();
  await using scratch = await temporaryDirectory();
  const restore = ['backup', 'restore', `--from=${archive}`, `--to=${kept.last}`, `--out=${scratch.path}/snapshot`];
  await until('the archived log', () => succeed(program, restore).then(() => true), { retryOnError: true });
  return kept;
}

async function startCluster(
  program: string,
  cleanup: AsyncDisposableStack,
): Promise<{ readonly cluster: LocalCluster; readonly member: Member }> {
  const cluster = await LocalCluster.form(1, [], program);
  cleanup.defer(() => cluster.remove());
  return { cluster, member: cluster.members[0]! };
}

async function killAndCopy(cluster: LocalCluster, target: string): Promise<void> {
  const [member] = cluster.members as [Member];
  await cluster.kill(member);
  await cp(member.directory, target, { recursive: true });
}

async function succeed(program: string, args: readonly string[]): Promise<void> {
  const { code, stderr } = await new Program(program, args).ended;
  if (code !== 0) throw new Error(`quorate ${args.join(' ')}: ${stderr}`);
}
