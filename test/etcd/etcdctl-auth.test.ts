/** Tests users and roles with etcdctl against three real members. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { after, before, test } from 'node:test';
import { LocalCluster } from '../harness/local-cluster.ts';
import { etcdctl } from './etcdctl.ts';

let cluster: LocalCluster;
let endpoints: string;

before(async () => {
  cluster = await LocalCluster.form(3);
  endpoints = cluster.members.map(({ url }) => url).join(',');
});

after(() => cluster.remove());

test('users, roles and permissions apply on every member', async () => {
  const run = (...args: string[]): Promise<string> => etcdctl(endpoints, ...args);
  await run('user', 'add', 'root:secret');
  await run('role', 'add', 'root');
  await run('user', 'grant-role', 'root', 'root');
  await run('role', 'add', 'app');
  await run('role', 'grant-permission', 'app', 'readwrite', '--prefix', 'app/');
  await run('user', 'add', 'me:pass');
  await run('user', 'grant-role', 'me', 'app');
  assert.match(await run('auth', 'enable'), /Authentication Enabled/);
  await assert.rejects(run('get', 'app/a'), /etcdserver: (user name is empty|invalid auth token)/);
  const me = ['--user=me:pass'];
  for (const { url } of cluster.members) {
    assert.equal(await etcdctl(url, ...me, 'put', 'app/a', url), 'OK\n');
    assert.equal(await etcdctl(url, ...me, 'get', 'app/a', '--print-value-only'), `${url}\n`);
    await assert.rejects(etcdctl(url, ...me, 'get', 'b'), /permission denied/);
    await assert.rejects(etcdctl(url, ...me, 'member', 'remove', '1'), /permission denied/);
    assert.equal((await fetch(`${url}/v1/kv/app/a`)).status, 401);
  }
  await assert.rejects(run('--user=me:wrong', 'get', 'app/a'), /authentication failed, invalid user ID or password/);
  assert.match(await run('--user=root:secret', 'user', 'get', 'me'), /User: me\nRoles: app/);
  assert.match(await run('--user=root:secret', 'role', 'get', 'app'), /KV Write:\n\t\[app\/, app0\)/);
  assert.match(await run('--user=root:secret', 'auth', 'disable'), /Authentication Disabled/);
  assert.equal(await run('put', 'b', 'open'), 'OK\n');
});

test('a watch by a client with a password survives enabling authentication', async (t) => {
  const single = await LocalCluster.form(1);
  t.after(() => single.remove());
  const { url } = single.members[0]!;
  const root = '--user=root:secret';
  await etcdctl(url, 'user', 'add', 'root:secret');
  await etcdctl(url, 'user', 'grant-role', 'root', 'root');
  await etcdctl(url, 'put', 'watched', 'before');
  const watcher = spawn('etcdctl', [`--endpoints=${url}`, '--dial-timeout=30s', root, 'watch', 'watched', '--rev=1'], {
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  t.after(() => watcher.kill());
  const lines = createInterface({ input: watcher.stdout })[Symbol.asyncIterator]();
  const nextLine = async (): Promise<unknown> => (await lines.next()).value;
  const nextEvent = async () => [await nextLine(), await nextLine(), await nextLine()];
  assert.deepEqual(await nextEvent(), ['PUT', 'watched', 'before']);
  await etcdctl(url, 'auth', 'enable');
  await etcdctl(url, root, 'put', 'watched', 'after');
  assert.deepEqual(await nextEvent(), ['PUT', 'watched', 'after']);
});
