/**
 * `quorate snapshot restore` creates a new directory, so a restore into a volume ends up below the member's data
 * directory. This check keeps the member from bootstrapping an empty cluster beside that data.
 */
import { readdir } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { ConfigError } from '../../platform/process/configuration.ts';
import { readDirectoryRecord } from '../data-directory/directory-record.ts';
import { systemDisk } from '../data-directory/system-disk.ts';

/** A restore into DIRECTORY/NEW creates DIRECTORY/NEW/MEMBER. */
const MAX_DEPTH = 2;

type RestoredMember = { readonly directory: string; readonly name: string };

/**
 * @param ownName selects the directory to suggest, if the restore created several members
 * @throws ConfigError that says how to use the restored directory
 */
export async function assertNoRestoreBelow(dataDir: string, ownName: string): Promise<void> {
  const parent = resolve(dataDir);
  const found = await findRestoredMembers(parent, MAX_DEPTH);
  const restored = found.find(({ name }) => name === ownName) ?? found[0];
  if (restored === undefined) return;
  const { directory, name } = restored;
  throw new ConfigError([
    `${parent} has no data, but ${directory} has a restored member: to use it, start with --name ${name} ` +
      `--data-dir ${directory}. To bootstrap an empty cluster instead, choose another --data-dir`,
  ]);
}

/** Skips everything that it cannot read, such as `lost+found`. */
async function findRestoredMembers(parent: string, depth: number): Promise<RestoredMember[]> {
  const entries = await readdir(parent, { withFileTypes: true }).catch(() => []);
  const found: RestoredMember[] = [];
  for (const entry of entries.filter((one) => one.isDirectory())) {
    const directory = join(parent, entry.name);
    const name = await readRestoredName(directory).catch(() => undefined);
    if (name !== undefined) found.push({ directory, name });
    else if (depth > 1) found.push(...(await findRestoredMembers(directory, depth - 1)));
  }
  return found;
}

async function readRestoredName(directory: string): Promise<string | undefined> {
  const identity = (await readDirectoryRecord(systemDisk, directory))?.identity;
  if (identity?.grant.kind !== 'Founder' || identity.grant.record.restoredAtMs === undefined) return undefined;
  return identity.grant.record.founders.find(({ incarnation }) => incarnation === identity.incarnation)?.name;
}
