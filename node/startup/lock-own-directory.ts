/** Locks the data directory, unless it belongs to another command or holds etcd data that would be ignored. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { ConfigError } from '../../platform/process/configuration.ts';
import { chooseDirectoryRemedy } from '../../platform/text/directory-remedy.ts';
import { ownerHint } from '../../platform/text/file-owner-hint.ts';
import type { Config } from '../config/config.ts';
import { etcdDataProblem, FINGERPRINT_NAME, hasEtcdData } from '../config/etcd/data-layout.ts';
import { type DirectoryLock, lockDataDirectory } from '../data-directory/directory-lock.ts';

/** @throws DataDirectoryInUse, ConfigError */
export async function lockOwnDirectory(directory: string, { etcdImport }: Config): Promise<DirectoryLock> {
  if (existsSync(join(directory, 'cluster.json'))) {
    throw new ConfigError([
      `${directory} was created by quorate up and has one subdirectory per member: run quorate up --data-dir ` +
        `${directory}, or specify a member's directory`,
    ]);
  }
  const hasIdentity = existsSync(join(directory, 'identity'));
  // A repeated import removes the fingerprint first, but keeps the identity.
  const hasStartedImport =
    existsSync(join(directory, FINGERPRINT_NAME)) || (hasIdentity && etcdDataProblem(directory) !== null);
  if (etcdImport === null && hasStartedImport) {
    await (await import('../migration/import-etcd.ts')).assertImportFinished(directory);
  }
  const hasDataToImport = etcdImport !== null && hasEtcdData(etcdImport.dataDirectory);
  // Skip the check if the directory already has a member's data, so that an existing member keeps working.
  const etcdProblem = hasDataToImport || hasIdentity ? null : etcdDataProblem(directory);
  if (etcdProblem !== null) throw new ConfigError([etcdProblem]);
  return lockDataDirectory(directory).catch((error: unknown) => {
    if (!(error instanceof Error && 'syscall' in error)) throw error;
    const owner = ownerHint(error);
    const remedy = chooseDirectoryRemedy(error as NodeJS.ErrnoException, hasIdentity || hasDataToImport);
    throw new ConfigError([`cannot use the data directory ${directory} (${error.message}${owner}): ${remedy}`]);
  });
}
