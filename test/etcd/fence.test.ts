/** The fence under the tools that people use on etcd's data directory. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { rename, rm } from 'node:fs/promises';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { until } from '../harness/until.ts';
import { etcdctl } from './etcdctl.ts';
import { Host } from './import/host.ts';

/** Runs a script in the data directory, with a path outside it as `$1`. */
async function shell(host: Host, script: string): Promise<void> {
  const args = ['-euo', 'pipefail', '-c', script, 'bash', host.scratch('copy')];
  await promisify(execFile)('bash', args, { cwd: host.spec.directory });
}

async function migrate(hosts: readonly [Host, ...Host[]]): Promise<void> {
  await Promise.all(hosts.map((host) => host.start('etcd')));
  await etcdctl(hosts[0].url, 'put', 'key', 'of etcd');
  await Promise.all(hosts.map((host) => host.kill()));
  await Promise.all(hosts.map((host) => host.start('quorate')));
  await etcdctl(hosts[0].url, 'put', 'key', 'of Quorate');
}

async function replaceMemberWithCopy(host: Host): Promise<void> {
  await rm(host.path('member'), { recursive: true });
  await rename(host.scratch('copy/member'), host.path('member'));
  await rm(host.scratch('copy'), { recursive: true });
}

const valueOn = ({ url }: Host): Promise<string> => etcdctl(url, 'get', 'key', '--print-value-only');

/** Before an upgrade, kubeadm copies the directory of the running member, and follows links. */
const KUBEADM_BACKUP = 'cp -rL . "$1"';

test('a migrated member stays fenced', async (t) => {
  const [host] = await Host.create(t);
  await migrate([host]);
  const assertOnlyQuorateStarts = async (): Promise<void> => {
    await assert.rejects(host.start('etcd'), /member\/snap\/db: is a directory/);
    await host.start('quorate');
    assert.equal(await valueOn(host), 'of Quorate\n');
  };

  await t.test('against jobs that read only the database', async () => {
    for (const script of ['cp member/snap/db "$1"', 'gzip <member/snap/db', 'etcdutl defrag --data-dir .']) {
      await assert.rejects(shell(host, script), /directory/, script);
    }
    const restore = 'cp -r member/snap/db "$1"; etcdutl snapshot restore "$1" --skip-hash-check --data-dir "$1/new"';
    await assert.rejects(shell(host, restore), /is a directory/);
    await rm(host.scratch('copy'), { recursive: true });
  });

  for (const script of [KUBEADM_BACKUP, 'mkdir "$1"; tar -cShf - member | tar -xf - -C "$1"']) {
    await t.test(`in the copy of ${script}`, async () => {
      await shell(host, script);
      await host.kill();
      await replaceMemberWithCopy(host);
      await assertOnlyQuorateStarts();
    });
  }

  await t.test("after all of etcd's files are deleted", async () => {
    await shell(host, 'rm -r member/snap member/wal');
    await host.stop();
    await assertOnlyQuorateStarts();
  });
});

test('a cluster loses no write when kubeadm replaces one member with its backup', async (t) => {
  const hosts = await Host.create(t, 3);
  const [upgraded, other] = hosts as [Host, Host, Host];
  await migrate(hosts);
  await shell(upgraded, KUBEADM_BACKUP);
  await etcdctl(upgraded.url, 'put', 'key', 'after the backup');
  await upgraded.stop();
  await replaceMemberWithCopy(upgraded);
  upgraded.spawn('quorate');
  // Only a leader that counted the lost entry can notice the rollback.
  const isParked = async (): Promise<boolean> => (await upgraded.log()).includes('"reason":"Damaged"');
  const hasCaughtUp = async (): Promise<boolean> => (await fetch(`${upgraded.url}/health`)).ok;
  await until('the member to park or catch up', async () => (await isParked()) || hasCaughtUp(), {
    retryOnError: true,
    describeState: () => upgraded.log(),
  });
  if (await isParked()) {
    assert.match(await upgraded.log(), /If a disk was rolled back, remove this member/);
    assert.equal(await hasCaughtUp(), false);
  } else {
    assert.equal(await valueOn(upgraded), 'after the backup\n');
  }
  assert.equal(await valueOn(other), 'after the backup\n');
});
