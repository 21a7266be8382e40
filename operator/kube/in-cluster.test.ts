import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { ManualClock } from '../../test/harness/manual-clock.ts';
import { inClusterApiServer } from './in-cluster.ts';

test('a pod finds its API server and rereads a token that is old or rejected', async (t) => {
  const directory = await mkdtemp(path.join(tmpdir(), 'quorate-in-cluster-'));
  t.after(() => rm(directory, { recursive: true }));
  const write = (name: string, content: string) => writeFile(path.join(directory, name), content);
  await Promise.all([write('token', 'one\n'), write('ca.crt', 'first'), write('namespace', 'quorate-system\n')]);
  const clock = new ManualClock(1_000_000);
  const env = { KUBERNETES_SERVICE_HOST: 'fd00::1', KUBERNETES_SERVICE_PORT: '443' };
  const server = await inClusterApiServer({ clock, env, directory });
  assert.ok(server);
  assert.equal(server.url, 'https://[fd00::1]:443');
  assert.equal(server.namespace, 'quorate-system');
  const token = async (refresh = false) => (await server.credentials(refresh))['authorization'];
  assert.equal(await token(), 'Bearer one');
  await Promise.all([write('token', 'two'), write('ca.crt', 'second')]);
  assert.equal(await token(), 'Bearer one');
  clock.advance(60_000);
  assert.equal(await token(), 'Bearer two');
  await write('token', 'three');
  assert.equal(await token(true), 'Bearer three');
  assert.equal(String((await server.tls()).ca), 'second');
});

test('there is no in-cluster API server outside a pod', async () => {
  assert.equal(await inClusterApiServer({ clock: new ManualClock(1_000_000), env: {} }), null);
});
