// @test {"needs": ["git-history", "etcd", "go"], "releaseOnly": true}

/** The fence of an imported etcd directory across an upgrade from 0.3.0, and a rollback to it. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { releases } from '../../tools/release/releases.ts';
import { CLI } from '../../tools/test-runner/programs-under-test.ts';
import { etcdctl } from '../etcd/etcdctl.ts';
import { Host } from '../etcd/import/host.ts';
import { releasedTree } from './released-tree.ts';

const OLD_CLI = `${await releasedTree(releases.find(({ version }) => version === '0.3.0')!)}/cli/main.ts`;

for (const importer of ['0.3.0', 'this tree']) {
  test(`a directory that ${importer} has fenced can be copied, runs on both releases, and returns to etcd`, async (t) => {
    const [host] = await Host.create(t);
    const shell = (script: string) => promisify(execFile)('sh', ['-c', script], { cwd: host.path('member') });
    const assertServes = async (program: 'etcd' | 'quorate'): Promise<void> => {
      await host.start(program);
      assert.equal(await etcdctl(host.url, 'get', 'key'), 'key\nvalue\n');
      await host.kill();
    };
    await host.start('etcd');
    await etcdctl(host.url, 'put', 'key', 'value');
    await host.kill();
    for (host.cli of importer === '0.3.0' ? [OLD_CLI, CLI, OLD_CLI] : [CLI, OLD_CLI]) await assertServes('quorate');
    await shell(`cp -rL snap ${host.scratch('copy')}`);
    await assert.rejects(host.start('etcd'), /member\/snap\/db: is a directory/);
    await shell('cd snap && rm -d db && mv db.before-quorate db');
    await assertServes('etcd');
  });
}
