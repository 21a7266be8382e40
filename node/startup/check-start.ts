/** Runs those checks of a member's start that can run beside a live etcd. It writes, locks and binds nothing. */
import { accessSync, constants, readFileSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Config } from '../config/config.ts';
import { nearestExisting, volumeOf } from '../config/etcd/machine.ts';
import { ConfigError, type Environment } from '../config/parse-config.ts';
import { readRootPassword } from '../config/root-password.ts';
import { ImportRefused } from '../migration/etcd-directory/import-refused.ts';
import { completeDatabase, listEtcdFiles } from '../migration/etcd-directory/source.ts';
import { IMPORT_BYTES_PER_SECOND, importSpaceBytes, importSpaceProblem, mebibytes } from '../migration/import/cost.ts';
import { loadTls } from '../process/tls-files.ts';
import { documentText } from '../text/utf8.ts';
import { authTokens } from './auth-tokens.ts';

export type Finding = {
  readonly status: 'ok' | 'warning' | 'failed';
  readonly topic: 'flags' | 'certificates' | 'data' | 'disk space' | 'import time';
  readonly text: string;
};

export async function checkStart(config: Config, env: Environment): Promise<Finding[]> {
  return [
    ...(await guarded('flags', () => flagFindings(config, env))),
    ...(await guarded('certificates', () => certificateFindings(config))),
    ...(await guarded('data', () => dataFindings(config))),
  ];
}

/** Words a warning that the member would log. */
export function warningOf(topic: Finding['topic'], event: string, fields: object): Finding {
  return { status: 'warning', topic, text: `${event}: ${Object.values(fields).join(': ')}` };
}

async function guarded(topic: Finding['topic'], check: () => Finding[] | Promise<Finding[]>): Promise<Finding[]> {
  try {
    return await check();
  } catch (error) {
    if (error instanceof ConfigError || error instanceof ImportRefused)
      return [{ status: 'failed', topic, text: error.message }];
    if (!(error instanceof Error && 'syscall' in error)) throw error;
    return [{ status: 'failed', topic, text: `${error.message}. Use the user and the volumes that etcd uses` }];
  }
}

function flagFindings(config: Config, env: Environment): Finding[] {
  authTokens(config.authToken, config.simpleTokenTtlMs, () => 0);
  readRootPassword(env, (file) => documentText(readFileSync(file), 'it'));
  return [{ status: 'ok', topic: 'flags', text: 'all settings are accepted' }];
}

function certificateFindings(config: Config): Finding[] {
  const problems: Finding[] = [];
  loadTls(config, (level, event, fields) => {
    // A running etcd can hide an expired certificate, because established connections are not verified again.
    problems.push({ ...warningOf('certificates', event, fields), status: level === 'error' ? 'failed' : 'warning' });
  });
  const files = [config.clientTls, config.peerTls].flatMap((tls) =>
    tls === null || tls.selfSigned ? [] : [tls.certFile],
  );
  const text = files.length === 0 ? 'no certificate files are configured' : `loaded ${files.join(', ')}`;
  return problems.length > 0 ? problems : [{ status: 'ok', topic: 'certificates', text }];
}

async function dataFindings({ dataDir, etcdImport, minFreeBytes }: Config): Promise<Finding[]> {
  const directory = resolve(dataDir);
  for (const written of ['member', 'member/snap'])
    accessSync(nearestExisting(join(directory, written)), constants.W_OK);
  const files = await listEtcdFiles(directory, etcdImport?.walDirectory ?? null);
  if (files === null) return [{ status: 'warning', topic: 'data', text: `${directory} has no etcd data to import` }];
  const database = completeDatabase(files);
  if (database !== join(files.snapDirectory, 'db'))
    return [{ status: 'warning', topic: 'data', text: `Quorate has already fenced etcd in ${directory}` }];
  accessSync(database, constants.R_OK);
  // A running etcd reuses pages, so the content cannot be read consistently. The file's size is an upper bound for it.
  const { size } = statSync(database);
  const [neededBytes, { freeBytes }] = [importSpaceBytes(size, minFreeBytes), volumeOf(directory)];
  const problem = importSpaceProblem(neededBytes, freeBytes);
  return [
    { status: 'ok', topic: 'data', text: `${database} has ${mebibytes(size)}` },
    {
      status: problem === null ? 'ok' : 'failed',
      topic: 'disk space',
      text: problem ?? `${mebibytes(neededBytes)} needed, ${mebibytes(freeBytes)} available`,
    },
    { status: 'ok', topic: 'import time', text: `about ${Math.ceil(size / IMPORT_BYTES_PER_SECOND)} s` },
  ];
}
