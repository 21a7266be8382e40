// @test {"releaseOnly": true}

/** A single member with the command, variables and health check that Milvus's Compose file gives its etcd. */
import './enter-namespaces.ts';
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { CLI } from '../../../tools/test-runner/programs-under-test.ts';
import { temporaryDirectory } from '../../harness/temporary-directory.ts';
import { etcdctl } from '../etcdctl.ts';
import { testsRealEtcd } from '../server-under-test.ts';
import { yamlInGuide } from './guide.ts';
import { type Installed, Service } from './service.ts';

const ENDPOINT = 'http://127.0.0.1:2379';
const QUOTA = 4 * 2 ** 30;
const run = promisify(execFile);

/** Starts the service, and waits until its health check passes. */
async function composeUp(installed: Installed, volume: string): Promise<Service> {
  const command = `etcd -advertise-client-urls=http://etcd:2379 -listen-client-urls http://0.0.0.0:2379 --data-dir ${volume}`;
  const service = new Service(installed, command.split(' '), {
    ETCD_AUTO_COMPACTION_MODE: 'revision',
    ETCD_AUTO_COMPACTION_RETENTION: '1000',
    ETCD_QUOTA_BACKEND_BYTES: String(QUOTA),
    ETCD_SNAPSHOT_COUNT: '50000',
  });
  await service.until('the health check to pass', () =>
    run('etcdctl', ['endpoint', 'health']).then(
      () => true,
      () => false,
    ),
  );
  return service;
}

/** The store's revision, and all keys with their revisions, versions and leases. */
async function contents(): Promise<unknown> {
  const { header, kvs } = JSON.parse(await etcdctl(ENDPOINT, 'get', '', '--prefix', '--write-out=json'));
  return { revision: header.revision, kvs };
}

test('a new volume gets the configured quota, and the health check of the guide follows the member', async () => {
  await using volume = await temporaryDirectory();
  await using service = await composeUp('Quorate', volume.path);
  const [{ Status }] = JSON.parse(await etcdctl(ENDPOINT, 'endpoint', 'status', '--write-out=json'));
  assert.equal(Status.dbSizeQuota, QUOTA);
  assert.match(await etcdctl(ENDPOINT, 'member', 'list'), /default, http:\/\/localhost:2380, http:\/\/etcd:2379,/);

  const { services } = yamlInGuide<{ services: { etcd: { healthcheck: { test: string[] } } } }>(
    'in-place.md',
    'healthcheck',
  );
  const [form, program, ...args] = services.etcd.healthcheck.test;
  assert.equal(form, 'CMD', 'the image has no shell');
  assert.equal(program, 'quorate');
  const check = () => (testsRealEtcd ? run('etcdctl', ['endpoint', 'health']) : run(process.execPath, [CLI, ...args]));
  await check();
  await service.stop();
  await assert.rejects(check(), { code: 1 });
});

test("Quorate continues on etcd's volume, and a snapshot takes the data back to etcd", async () => {
  await using directory = await temporaryDirectory();
  const volume = join(directory.path, 'etcd');
  await using etcd = await composeUp('etcd', volume);
  const [, lease] = (await etcdctl(ENDPOINT, 'lease', 'grant', '3600')).split(' ');
  await etcdctl(ENDPOINT, 'put', 'by-dev/meta/session/id', '1', `--lease=${lease}`);
  await etcdctl(ENDPOINT, 'put', 'by-dev/kv/gid/timestamp', 'old');
  await etcdctl(ENDPOINT, 'put', 'by-dev/kv/gid/timestamp', 'new');
  const inEtcd = await contents();
  await etcd.stop();

  await using first = await composeUp('Quorate', volume);
  assert.deepEqual(await contents(), inEtcd);
  assert.equal(await etcdctl(ENDPOINT, 'get', 'by-dev/kv/gid/timestamp', '--rev=3', '--print-value-only'), 'old\n');
  await etcdctl(ENDPOINT, 'lease', 'revoke', lease!);
  assert.equal(await etcdctl(ENDPOINT, 'get', 'by-dev/meta/session/id'), '');
  const inQuorate = await contents();
  await first.stop();

  await using second = await composeUp('Quorate', volume);
  assert.deepEqual(await contents(), inQuorate, "a restart does not import etcd's files again");
  const [snapshot, restored] = [join(directory.path, 'snapshot'), join(directory.path, 'restored')];
  await etcdctl(ENDPOINT, 'snapshot', 'save', snapshot);
  await second.stop();

  await run('etcdutl', ['snapshot', 'restore', snapshot, `--data-dir=${restored}`]);
  await using _etcdAgain = await composeUp('etcd', restored);
  assert.deepEqual(await contents(), inQuorate);
});
