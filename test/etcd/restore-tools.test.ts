// @test {"needs": ["etcd", "go", "etcdctl-3.4"]}

/** A backup of `quorate etcd` starts after etcd's own tools have saved and restored it. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { rm } from 'node:fs/promises';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { Host } from './import/host.ts';

const run = promisify(execFile);

for (const [etcdctl, restorer] of [
  ['etcdctl-3.4', 'etcdctl-3.4'],
  ['etcdctl', 'etcdutl'],
] as const) {
  test(`a backup that ${restorer} restores starts on the same member, and on a new cluster`, async (t) => {
    const call = async ({ url }: Host, ...args: string[]): Promise<string> =>
      (await run(etcdctl, [`--endpoints=${url}`, '--dial-timeout=1m', '--command-timeout=1m', ...args])).stdout;
    const [original] = await Host.create(t);
    const backup = original.scratch('backup.db');
    await original.start('quorate');
    await call(original, 'put', 'key', 'value');
    await call(original, 'snapshot', 'save', backup);
    await original.stop();
    await rm(original.spec.directory, { recursive: true });

    for (const hosts of [[original], await Host.create(t, 2)]) {
      for (const host of hosts) await run(restorer, ['snapshot', 'restore', backup, ...host.restoreFlags]);
      await Promise.all(hosts.map((host) => host.start('quorate')));
      for (const host of hosts) assert.equal(await call(host, 'get', 'key'), 'key\nvalue\n');
      await Promise.all(hosts.map((host) => host.kill()));
    }
  });
}
