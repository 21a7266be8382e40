/** Runs those checks of a member's start that can run beside a live etcd. It writes, locks and binds nothing. */
import { accessSync, constants, readFileSync, statSync } from 'node:fs';
import { hostname, networkInterfaces } from 'node:os';
import { join, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { ConfigError, type Environment } from '../../platform/process/configuration.ts';
import { documentText } from '../../platform/text/utf8.ts';
import type { Config } from '../config/config.ts';
import { nearestExisting, volumeOf } from '../config/etcd/machine.ts';
import { readRootPassword } from '../config/root-password.ts';
import { digestBackend } from '../migration/etcd-directory/backend.ts';
import { assertDecodable } from '../migration/etcd-directory/replay.ts';
import { type EtcdFiles, isEtcdRunning, listEtcdFiles } from '../migration/etcd-directory/source.ts';
import { readEntries } from '../migration/etcd-directory/wal.ts';
import { IMPORT_BYTES_PER_SECOND, importSpaceBytes, importSpaceProblem, mebibytes } from '../migration/import/cost.ts';
import { assertImportable, assertNotCorrupt, inspectEtcdData } from '../migration/import/inspect.ts';
import type { ImportSettings } from '../migration/import/options.ts';
import { hasStartedBefore, reasonOf } from '../migration/import-etcd.ts';
import { resolveAddresses } from './addresses.ts';
import { authTokens } from './auth-tokens.ts';
import { importSettings } from './import-settings.ts';
import { startModeOf } from './start-mode.ts';
import { loadTls } from './tls-files.ts';

export type Finding = {
  readonly status: 'ok' | 'warning' | 'failed';
  readonly topic: 'flags' | 'certificates' | 'data' | 'disk space' | 'import time';
  readonly text: string;
};

/** @param allowsEmpty whether the member is meant to start without data */
export async function checkStart(config: Config, env: Environment, allowsEmpty: boolean): Promise<Finding[]> {
  return [
    ...(await guarded('flags', () => flagFindings(config, env))),
    ...(await guarded('certificates', () => certificateFindings(config))),
    ...(await guarded('data', () => dataFindings(config, allowsEmpty))),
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
    const text = error instanceof ConfigError ? error.message : reasonOf(error);
    if (text === null) throw error;
    return [{ status: 'failed', topic, text }];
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

async function dataFindings(config: Config, allowsEmpty: boolean): Promise<Finding[]> {
  const dataDirectory = resolve(config.dataDir);
  const addresses = resolveAddresses(config, { hostname: hostname(), interfaces: networkInterfaces() });
  const settings = importSettings(config, addresses, startModeOf(config))!;
  for (const written of ['member', 'member/snap'])
    accessSync(nearestExisting(join(dataDirectory, written)), constants.W_OK);
  const files = await listEtcdFiles(dataDirectory, settings.walDirectory);
  if (await hasStartedBefore(files, { ...settings, signal: new AbortController().signal }))
    return [data('warning', `Quorate has already fenced etcd in ${dataDirectory}`)];
  if (files === null) {
    const text = `${dataDirectory} has no etcd data to import`;
    const remedy = 'Check --data-dir and the volume. For a new member, pass --allow-empty';
    return [allowsEmpty ? data('warning', text) : data('failed', `${text}. ${remedy}`)];
  }
  const content = await confirmed(files, () => guarded('data', () => contentFindings(files, settings)));
  if (files.database === null) return content;
  // A running etcd reuses pages, so the keys cannot be read consistently. The file's size is an upper bound for them.
  const { size } = statSync(files.database);
  const [neededBytes, { freeBytes }] = [importSpaceBytes(size, settings.reserveBytes), volumeOf(dataDirectory)];
  const problem = importSpaceProblem(neededBytes, freeBytes);
  return [
    data('ok', `${files.database} has ${mebibytes(size)}`),
    ...content,
    {
      status: problem === null ? 'ok' : 'failed',
      topic: 'disk space',
      text: problem ?? `${mebibytes(neededBytes)} needed, ${mebibytes(freeBytes)} available`,
    },
    { status: 'ok', topic: 'import time', text: `about ${Math.ceil(size / IMPORT_BYTES_PER_SECOND)} s` },
  ];
}

/** A write of a running etcd can look like damage, so a failure counts only if the next reading repeats it. */
async function confirmed(files: EtcdFiles, read: () => Promise<Finding[]>): Promise<Finding[]> {
  const failuresIn = (findings: readonly Finding[]) => findings.filter(({ status }) => status === 'failed');
  const first = await read();
  if (failuresIn(first).length === 0 || !isEtcdRunning(files)) return first;
  const second = await read();
  if (failuresIn(second).length === 0 || isDeepStrictEqual(failuresIn(first), failuresIn(second))) return second;
  return [data('warning', "etcd's files changed during the check. Run it again")];
}

async function contentFindings(files: EtcdFiles, settings: ImportSettings): Promise<Finding[]> {
  const findings: Finding[] = [];
  const etcdData = await inspectEtcdData(files, settings, (_level, event, fields) => {
    findings.push(warningOf('data', event, fields));
  });
  const { backend, wal, plan } = etcdData;
  if (settings.forceNewCluster && plan.peers.length > 0) {
    const text = '--force-new-cluster would remove all other members. Remove that setting, unless they are lost';
    findings.push({ status: 'failed', topic: 'flags', text });
  }
  const checks: (() => void | Promise<void>)[] = [
    () => assertImportable(etcdData, settings),
    () => assertNotCorrupt(backend.alarms),
  ];
  // A clean stop applies the remaining entries, so only a stopped etcd's entries and pages matter.
  const readAll = async (): Promise<void> => {
    await digestBackend(backend.path, new AbortController().signal);
    await assertDecodable(readEntries(wal, backend.consistentIndex, plan.position.index));
  };
  for (const check of isEtcdRunning(files) ? checks : [...checks, readAll]) {
    findings.push(
      ...(await guarded('data', async () => {
        await check();
        return [];
      })),
    );
  }
  const members = plan.members.map(({ id, name, isLearner }) => `${name || id}${isLearner ? ' (learner)' : ''}`);
  return [data('ok', `member ${wal.memberId} of cluster ${wal.clusterId}, with ${members.join(', ')}`), ...findings];
}

const data = (status: Finding['status'], text: string): Finding => ({ status, topic: 'data', text });
