/**
 * Keeps etcd, and jobs that copy its database, from using a directory whose current data is Quorate's. The database is
 * renamed, and a dangling symbolic link takes its place. Unlike a directory, the link looks like a deleted database to
 * earlier Quorate releases, so they still start after a rollback.
 */
import { existsSync, lstatSync } from 'node:fs';
import { mkdir, rename, rm, rmdir, symlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { systemDisk } from '../../data-directory/system-disk.ts';
import { existingFile, FENCED_DATABASE_NAME } from './source.ts';

/** The target's directory must not exist either, or etcd would create an empty database there. */
const LINK_TARGET = 'fenced-by-quorate/see-FENCED.txt';

const NOTICE = `This member runs Quorate, which keeps its data in ../quorate or, under the operator, in the volume's root.

"db" is unusable on purpose. etcd's files here lack all writes since Quorate first started, so etcd must not start on
them, and a backup must not copy them. To take a backup, or to return to etcd with all data, use "etcdctl snapshot save".

To start etcd WITHOUT those writes, stop Quorate, remove "db", and rename "${FENCED_DATABASE_NAME}" (if it exists) to "db".
In a cluster, first stop Quorate on ALL members.
`;

/** Deletes nothing, and writes nothing if the fence is in place. Returns whether it renamed a database. */
export async function fenceEtcd(dataDirectory: string): Promise<boolean> {
  const snapDirectory = join(dataDirectory, 'member', 'snap');
  const database = join(snapDirectory, 'db');
  const hasDatabase = existingFile(database) !== null;
  if (isFenced(dataDirectory)) return false;
  await mkdir(snapDirectory, { recursive: true, mode: 0o700 });
  await writeFile(join(snapDirectory, 'FENCED.txt'), NOTICE);
  if (hasDatabase) {
    const fenced = join(snapDirectory, FENCED_DATABASE_NAME);
    if (existsSync(fenced)) await rename(fenced, `${fenced}.${Date.now()}`);
    await rename(database, fenced);
  }
  // Some file systems have no symbolic links.
  await symlink(LINK_TARGET, database).catch(() => mkdir(database));
  for (const directory of [snapDirectory, dirname(snapDirectory)]) await systemDisk.syncDirectory(directory);
  return hasDatabase;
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
  await rm(join(snapDirectory, 'FENCED.txt'), { force: true });
  await systemDisk.syncDirectory(snapDirectory);
  return isRenamed;
}
