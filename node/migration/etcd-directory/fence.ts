/**
 * Keeps etcd, and jobs that copy its database, from using a directory whose current data is Quorate's. The database is
 * renamed, and an empty directory takes its place. Nothing can read that as a file, and every copy of the whole data
 * directory that keeps empty directories reproduces it.
 */
import { existsSync, lstatSync } from 'node:fs';
import { access, mkdir, rename, rm, rmdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDiskFull } from '../../data-directory/errors.ts';
import { systemDisk } from '../../data-directory/system-disk.ts';
import { existingFile, FENCED_DATABASE_NAME } from './source.ts';

/** Release 0.3.0 made `db` a dangling symbolic link to this path, which fails every copy that follows links. */
const LINK_TARGET = { parent: 'fenced-by-quorate', name: 'see-FENCED.txt' } as const;
const REPAIR_INTERVAL_MS = 1000;

const NOTICE = `This member runs Quorate, which keeps its data in ../quorate or, under the operator, in the volume's root.

"db" is a directory on purpose: keep it. etcd's files here lack all writes since Quorate first started, so etcd must not
start on them, and a backup must not copy them. To take a backup, or to return to etcd with all data, use
"etcdctl snapshot save".

To start etcd WITHOUT those writes, stop Quorate, remove "db", and rename "${FENCED_DATABASE_NAME}" (if it exists) to "db".
In a cluster, first stop Quorate on ALL members.
`;

/** Deletes nothing, and writes nothing if the fence is in place. Returns whether it renamed a database. */
export async function fenceEtcd(dataDirectory: string): Promise<boolean> {
  const snapDirectory = join(dataDirectory, 'member', 'snap');
  const database = join(snapDirectory, 'db');
  const hasDatabase = existingFile(database) !== null;
  if (isFenced(dataDirectory)) {
    if (!existsSync(database)) await createLinkTarget(snapDirectory);
    return false;
  }
  await mkdir(snapDirectory, { recursive: true, mode: 0o700 });
  await writeFile(join(snapDirectory, 'FENCED.txt'), NOTICE);
  if (hasDatabase) {
    const fenced = join(snapDirectory, FENCED_DATABASE_NAME);
    if (existsSync(fenced)) await rename(fenced, `${fenced}.${Date.now()}`);
    await rename(database, fenced);
  }
  await mkdir(database, { mode: 0o700 });
  for (const directory of [snapDirectory, dirname(snapDirectory)]) await systemDisk.syncDirectory(directory);
  return hasDatabase;
}

/**
 * A directory cannot replace a link atomically, so the link stays and gets one as its target. The parent must appear
 * together with the target, or etcd could create an empty database there.
 */
async function createLinkTarget(snapDirectory: string): Promise<void> {
  const parent = join(snapDirectory, LINK_TARGET.parent);
  try {
    await mkdir(join(`${parent}.new`, LINK_TARGET.name), { recursive: true });
    await systemDisk.syncDirectory(`${parent}.new`);
    await rename(`${parent}.new`, parent);
  } catch (error) {
    // The link still stops etcd, and the member must be able to start on a full disk.
    if (!isDiskFull(error)) throw error;
  }
}

/** Repairs the fence every second until the signal aborts, and once more then. */
export async function keepFenced(dataDirectory: string, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    await sleep(REPAIR_INTERVAL_MS, undefined, { ref: false, signal }).catch(() => {});
    await repairFence(dataDirectory);
  }
}

/**
 * Restores the fence if a cleanup has deleted it along with etcd's files. It leaves a database alone, and a `member`
 * directory without Quorate's data: those are the user's restore or wipe. No call blocks the main thread on a hung disk.
 */
export async function repairFence(dataDirectory: string): Promise<void> {
  const member = join(dataDirectory, 'member');
  try {
    await access(join(member, 'quorate'));
    await mkdir(join(member, 'snap'), { mode: 0o700 }).catch(() => {});
    await mkdir(join(member, 'snap', 'db'), { mode: 0o700 });
  } catch {
    // `db` exists, or the disk is full, which the next start handles.
  }
}

export function isFenced(dataDirectory: string): boolean {
  const database = join(dataDirectory, 'member', 'snap', 'db');
  return existingFile(database) === null && lstatSync(database, { throwIfNoEntry: false }) !== undefined;
}

/** Reverts `fenceEtcd`, also if that was interrupted. Returns whether it renamed the database. */
export async function unfenceEtcd(dataDirectory: string): Promise<boolean> {
  const snapDirectory = join(dataDirectory, 'member', 'snap');
  const database = join(snapDirectory, 'db');
  const isRenamed = existingFile(database) === null;
  if (lstatSync(database, { throwIfNoEntry: false })?.isDirectory()) await rmdir(database);
  if (isRenamed) await rename(join(snapDirectory, FENCED_DATABASE_NAME), database);
  for (const name of ['FENCED.txt', LINK_TARGET.parent])
    await rm(join(snapDirectory, name), { recursive: true, force: true });
  await systemDisk.syncDirectory(snapDirectory);
  return isRenamed;
}
