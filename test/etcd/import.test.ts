// @test {"releaseOnly": true}

/** The life of an etcd data directory under `quorate etcd`: restarts, crashes, rollbacks, restores and refusals. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { cpSync, existsSync, readdirSync } from 'node:fs';
import { copyFile, mkdir, readdir, rename, rm } from 'node:fs/promises';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { openDirectory } from '../../node/bootstrap/open-data-directory.ts';
import { systemDisk } from '../../node/data-directory/system-disk.ts';
import { importEtcdData } from '../../node/migration/import-etcd.ts';
import { Store } from '../../node/store/store.ts';
import { run } from '../cli/testing/program.ts';
import { until } from '../harness/until.ts';
import { etcdctl } from './etcdctl.ts';
import { contentsOf } from './import/contents.ts';
import { Host, hashFiles, ONLY_IN_WAL } from './import/host.ts';
import { importOptions } from './import/import-options.ts';

const etcdutl = (...args: string[]): Promise<unknown> => promisify(execFile)('etcdutl', args);
const keysOf = async ({ url }: Host): Promise<string[]> =>
  (await etcdctl(url, 'get', '--prefix', '', '--keys-only')).split('\n').filter((line) => line !== '');

/** Runs etcd, with key `a` in its database and key `b` only in its WAL. */
async function startEtcdWithKeys(host: Host): Promise<void> {
  await host.start('etcd', ONLY_IN_WAL);
  await etcdctl(host.url, 'put', 'a', '1');
  await etcdctl(host.url, 'snapshot', 'save', host.scratch('snapshot'));
  await etcdctl(host.url, 'put', 'b', '2');
}

async function assertFenced(host: Host): Promise<void> {
  await assert.rejects(copyFile(host.path('member/snap/db'), host.scratch('backup')), { code: 'EISDIR' });
  await assert.rejects(host.start('etcd'), /failed to open database/);
}

test("after the import, Quorate's data follows what happens to the member directory", async (t) => {
  const [host] = await Host.create(t);
  await startEtcdWithKeys(host);
  await host.kill();
  await host.start('quorate');
  await etcdctl(host.url, 'put', 'of-quorate', '3');
  await host.kill();

  await t.test('a restart keeps the new writes, also after etcdutl has defragmented the old database', async () => {
    await host.unfence();
    await etcdutl('defrag', `--data-dir=${host.spec.directory}`);
    await host.start('quorate');
    assert.deepEqual(await keysOf(host), ['a', 'b', 'of-quorate']);
    await host.stop();
  });

  await t.test('a directory that was imported without a fence gets one', () => assertFenced(host));

  await t.test('quorate node does not mistake the directory for an empty one', async () => {
    const { stderr } = await run(['node', '--name=m1', `--data-dir=${host.spec.directory}`]);
    assert.match(stderr, /holds the data of "quorate etcd"/);
  });

  await t.test("etcd's outdated files are not served after Quorate's own are lost", async () => {
    await rename(host.path('member/quorate'), host.scratch('lost'));
    assert.match(await host.refusal(), /has already imported it[\s\S]*delete \S+member\/quorate\.imported/);
    await rm(host.path('member/quorate.imported'));
    await host.start('quorate');
    assert.deepEqual(await keysOf(host), ['a', 'b']);
    await host.stop();
    await rm(host.path('member/quorate'), { recursive: true });
    assert.match(await host.refusal(), /has already imported it/);
    await rm(host.path('member/quorate'), { recursive: true });
    await rename(host.scratch('lost'), host.path('member/quorate'));
  });

  await t.test('after a rollback to etcd, the user must choose, and both choices work', async () => {
    await assertFenced(host);
    await host.unfence();
    await host.start('etcd', ONLY_IN_WAL);
    await etcdctl(host.url, 'put', 'of-etcd', '4');
    await host.kill();
    assert.match(await host.refusal(), /etcd has run on it.*\n.*move \S+member\/quorate elsewhere/);
    await rename(host.path('member/quorate'), host.scratch('quorate'));
    await host.start('quorate');
    assert.deepEqual(await keysOf(host), ['a', 'b', 'of-etcd']);
    await host.stop();
    for (const name of ['snap', 'wal', 'quorate']) await rm(host.path(`member/${name}`), { recursive: true });
    await rename(host.scratch('quorate'), host.path('member/quorate'));
    await host.start('quorate');
    assert.deepEqual(await keysOf(host), ['a', 'b', 'of-quorate']);
    await host.stop();
  });

  await t.test('a restored member directory replaces the data, with its bumped revision', async () => {
    const restore = ['snapshot', 'restore', host.scratch('snapshot'), '--bump-revision=1000', '--mark-compacted'];
    await etcdutl(...restore, ...host.restoreFlags, `--data-dir=${host.scratch('restored')}`);
    await rm(host.path('member'), { recursive: true });
    await rename(host.scratch('restored/member'), host.path('member'));
    await host.start('quorate');
    const imported = await contentsOf(host.url);
    await host.stop();
    assert.equal(imported['keys'].revision, '+1002');
    await assertFenced(host);
    await host.unfence();
    await host.start('etcd');
    assert.deepEqual(imported, await contentsOf(host.url));
    await host.stop();
  });

  await t.test('deleting the member directory wipes the member', async () => {
    await rm(host.path('member'), { recursive: true });
    await host.start('quorate');
    assert.deepEqual(await keysOf(host), []);
    await host.stop();
  });

  await t.test('etcd data that appears next to data of a new Quorate cluster is not ignored', async () => {
    await assertFenced(host);
    await host.unfence();
    await host.start('etcd');
    await host.stop();
    assert.match(await host.refusal(), /holds Quorate data that was not imported from it/);
  });
});

for (const size of [1, 2]) {
  test(`two imports of the same data into clusters of ${size} do not accept each other's tokens`, async (t) => {
    const [source] = await Host.create(t);
    await source.start('etcd', ['--bcrypt-cost=4']);
    await etcdctl(source.url, 'user', 'add', 'root:secret');
    await etcdctl(source.url, 'auth', 'enable');
    await etcdctl(source.url, '--user=root:secret', 'snapshot', 'save', source.scratch('snapshot'));
    await source.stop();
    const copies: { url: string; token: string }[] = [];
    while (copies.length < 2) {
      const hosts = await Host.create(t, size);
      for (const host of hosts) await etcdutl('snapshot', 'restore', source.scratch('snapshot'), ...host.restoreFlags);
      await Promise.all(hosts.map((host) => host.start('quorate')));
      const [{ url }] = hosts;
      const body = JSON.stringify({ name: 'root', password: 'secret' });
      const login = await fetch(`${url}/v3/auth/authenticate`, { method: 'POST', body });
      copies.push({ url, token: ((await login.json()) as { token: string }).token });
    }
    const statuses = copies.map(async ({ token }) => {
      return (await fetch(`${copies[0]!.url}/v1/kv`, { headers: { authorization: `Bearer ${token}` } })).status;
    });
    assert.deepEqual(await Promise.all(statuses), [200, 401]);
  });
}

test('the import is refused while etcd runs or the disk is too small', async (t) => {
  const [host] = await Host.create(t);
  await startEtcdWithKeys(host);
  const options = importOptions(host, host.scratch('own'));
  await mkdir(options.directory);
  await assert.rejects(importEtcdData(options), /etcd is running and has locked .*\.wal\. Stop etcd first/);
  await host.kill();
  const tooSmall = { ...options, freeBytes: async () => 1 << 20 };
  await assert.rejects(importEtcdData(tooSmall), /needs 65 MiB of free disk space, but only 1 MiB is available/);
  assert.deepEqual(await readdir(options.directory), []);
});

test('an import that is killed at any point is repeated or complete', async (t) => {
  const [host] = await Host.create(t);
  await startEtcdWithKeys(host);
  await host.kill();
  const before = await hashFiles(host.path('member/snap'), host.path('member/wal'));

  await t.test('before each file operation', async ({ mock }) => {
    const directory = host.scratch('own');
    await mkdir(directory);
    const copies: string[] = [];
    const seen = new Set<string>();
    for (const name of ['open', 'rename', 'makeDirectory', 'syncDirectory'] as const) {
      const original = systemDisk[name] as (...args: string[]) => Promise<never>;
      mock.method(systemDisk, name, (...args: string[]) => {
        // Keep one copy for each set of files.
        const files = readdirSync(directory, { recursive: true, encoding: 'utf8' }).sort().join();
        if (args[0]!.startsWith(directory) && !seen.has(files)) {
          seen.add(files);
          copies.push(host.scratch(`copy${copies.length}`));
          cpSync(directory, copies.at(-1)!, { recursive: true });
        }
        return original(...args);
      });
    }
    await importEtcdData(importOptions(host, directory));
    mock.restoreAll();
    assert.ok(copies.length > 5);
    for (const copy of copies) {
      await rm(host.path('member/quorate.imported'));
      await importEtcdData(importOptions(host, copy));
      const opened = await openDirectory(copy, 0);
      const store = await Store.open(opened.engine!, { maxQueuedBytesPerWatch: 0 });
      assert.deepEqual([store.revision, store.stats().keyCount], [3, 2], copy);
      store.close();
      await opened.close();
    }
  });

  await t.test('with SIGKILL', async () => {
    await rm(host.path('member/quorate.imported'));
    for (const name of ['imported-from-etcd', 'identity']) {
      host.spawn('quorate');
      await until(`${name} to exist`, () => existsSync(host.path(`member/quorate/${name}`)), { maxIntervalMs: 1 });
      await host.kill();
    }
    await host.start('quorate');
    assert.deepEqual(await keysOf(host), ['a', 'b']);
  });
  await host.unfence();
  assert.deepEqual(await hashFiles(host.path('member/snap'), host.path('member/wal')), before);
});

test('a member of a larger cluster can continue alone, or from a restored snapshot', async (t) => {
  const hosts = await Host.create(t, 3);
  const [first] = hosts;
  await Promise.all(hosts.map((host) => host.start('etcd', ONLY_IN_WAL)));
  await etcdctl(first.url, 'put', 'a', '1');
  await etcdctl(first.url, 'snapshot', 'save', first.scratch('snapshot'));
  const served = await contentsOf(first.url);
  // The second write records that the first is committed.
  for (const key of ['b', 'c']) await etcdctl(first.url, 'put', key, '2');
  await Promise.all(hosts.map((host) => host.kill()));

  await t.test('--force-new-cluster imports it as a single member', async () => {
    await first.start('quorate', ['--force-new-cluster']);
    assert.deepEqual((await keysOf(first)).slice(0, 2), ['a', 'b']);
    assert.match(await etcdctl(first.url, 'get', 'a', '--write-out=json'), /"revision":[34],/);
    assert.match(await etcdctl(first.url, 'member', 'list'), /^[^\n]*m1[^\n]*\n$/);
    await first.stop();
  });

  await t.test('members restored from one snapshot form a cluster, which other data cannot enter', async () => {
    const [, second, third] = hosts as [Host, Host, Host];
    const restore = async (host: Host, ...flags: string[]): Promise<void> => {
      await rm(host.spec.directory, { recursive: true });
      await etcdutl('snapshot', 'restore', first.scratch('snapshot'), ...host.restoreFlags, ...flags);
    };
    await Promise.all([restore(first), restore(second), restore(third, '--bump-revision=5', '--mark-compacted')]);
    const [refusal] = await Promise.all([third.refusal(), first.start('quorate'), second.start('quorate')]);
    assert.match(refusal, /restored from (the same|another) snapshot/);
    await restore(third);
    await third.start('quorate');
    for (const host of hosts) {
      assert.deepEqual(await contentsOf(host.url), served);
    }
  });
});
