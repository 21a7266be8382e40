/** `quorate backup` with an unreliable object store, and with keys and credentials that change. */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import { unpack } from '../../backup/archive/archive.ts';
import { KeyMissing, parseKeys } from '../../backup/archive/encryption.ts';
import { pieces } from '../../backup/destination/testing/contract.ts';
import { useS3Store } from '../../backup/destination/testing/credentials.ts';
import { type Fault, startS3Store } from '../../backup/destination/testing/s3-store.ts';
import type { ApiReadiness } from '../../client/api/status.ts';
import { freePorts } from '../harness/free-ports.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { UpCluster } from './testing/cluster.ts';
import { start } from './testing/program.ts';

test('archiving resumes after a store outage, and the probe reports the reason meanwhile', async () => {
  let fault: Fault = null;
  await using store = await startS3Store({ fault: () => fault });
  useS3Store(store.url);
  await using cluster = await UpCluster.start(1);
  await using directory = await temporaryDirectory();
  const port = await freePorts(1);
  const readiness = async (): Promise<ApiReadiness> =>
    (await (await fetch(`http://127.0.0.1:${port}/readyz`)).json()) as ApiReadiness;
  const to = 's3://bucket/quorate';
  await using follower = start(['backup', 'follow', '--to', to, `--health-port=${port}`], { env: cluster.env });
  await follower.printed('is complete');
  await until('the log to be archived', async () => (await readiness()).ready || null);

  fault = { status: 503, code: 'ServiceUnavailable' };
  const { revision } = await cluster.client.put('a', 'written while the store was away');
  const { checks } = await until('the trouble to be told', async () => {
    const found = await readiness();
    return found.ready ? null : found;
  });
  const why = /^log archiving has been failing since \S+Z: s3:\/\/bucket\/quorate\/.*\(ServiceUnavailable\)/;
  assert.match(checks.find(({ name }) => name === 'log')!.message!, why);
  fault = null;
  await follower.printed('log archiving has resumed');
  await until('the log to be archived', async () => (await readiness()).ready || null);
  follower.child.kill('SIGTERM');
  assert.equal((await follower.ended).code, 0);
  const out = join(directory.path, 'restored.snapshot');
  const { stdout } = await cluster.run(['backup', 'restore', '--from', to, '--to', String(revision), '--out', out]);
  assert.match(stdout, new RegExp(`contains revision ${revision}`));
});

test('a failed command exits even while a response is incomplete', async () => {
  let isStuck = false;
  await using store = await startS3Store({
    fault: ({ operation, key }) => (operation === 'GetObject' && key.endsWith('.snapshot') && isStuck ? 'stuck' : null),
  });
  useS3Store(store.url);
  await using cluster = await UpCluster.start(1);
  await using directory = await temporaryDirectory();
  const keys = join(directory.path, 'keys');
  await writeFile(keys, `${'a'.repeat(64)}\n`);
  const taken = await cluster.run(['backup', 'run', '--to', 's3://bucket', '--encryption-key-file', keys]);
  assert.equal(taken.code, 0, taken.stderr);
  isStuck = true;
  await writeFile(keys, `${'b'.repeat(64)}\n`);
  const { code, stderr } = await cluster.run([
    'backup',
    'verify',
    '--from',
    's3://bucket',
    '--encryption-key-file',
    keys,
  ]);
  assert.equal(code, 1);
  assert.match(stderr, /which was not provided/);
});

test('the archiver follows a key rotation, waits for a half-written key file, and exits on refused credentials', async () => {
  let fault: Fault = null;
  await using store = await startS3Store({ fault: () => fault });
  useS3Store(store.url);
  await using cluster = await UpCluster.start(1);
  await using directory = await temporaryDirectory();
  const keys = join(directory.path, 'keys');
  const [oldKey, newKey] = ['a'.repeat(64), 'b'.repeat(64)];
  await writeFile(keys, oldKey);
  await using follower = start(['backup', 'follow', '--to', 's3://bucket', '--encryption-key-file', keys], {
    env: cluster.env,
  });
  await follower.printed('is complete');

  await writeFile(keys, '');
  await cluster.client.put('a', 'written during the rotation');
  await follower.printed('each line must be a key');
  const before = new Set(store.objects.keys());
  await writeFile(keys, `${newKey}\n${oldKey}\n`);
  await follower.printed('log archiving has resumed');
  const added = [...store.objects].filter(([name]) => !before.has(name));
  assert.notEqual(added.length, 0);
  for (const [, { content }] of added) {
    await assert.rejects(buffer(unpack(pieces(content), parseKeys(keys, oldKey))), KeyMissing);
    await buffer(unpack(pieces(content), parseKeys(keys, newKey)));
  }

  fault = { status: 403, code: 'InvalidAccessKeyId' };
  await cluster.client.put('a', 'written after the credentials were revoked');
  const { code, stderr } = await follower.ended;
  assert.equal(code, 1);
  assert.match(stderr, /InvalidAccessKeyId/);
});
