// @test {"releaseOnly": true}

/** Prefix quotas in a real cluster: on every member, through every API, and after a restore. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { createClient } from '../../client/client.ts';
import { freePorts } from '../harness/free-ports.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { UpCluster } from './testing/cluster.ts';
import { run, start } from './testing/program.ts';

const base64 = (text: string): string => Buffer.from(text).toString('base64');

describe('quorate limit', () => {
  let cluster: UpCluster;
  before(async () => {
    cluster = await UpCluster.start();
  });
  after(() => cluster[Symbol.asyncDispose]());

  const ok = async (...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await cluster.run(args);
    assert.equal(code, 0, `quorate ${args.join(' ')}: ${stderr}`);
    return stdout;
  };
  const refused = async (...args: string[]): Promise<string> => {
    const { code, stderr } = await cluster.run(args);
    assert.notEqual(code, 0);
    return stderr;
  };

  test('every member enforces a quota for every API, and other prefixes are unaffected', async () => {
    await ok('limit', 'set', 'a/', '--keys=2');
    await cluster.client.put('a/1', '1');
    await cluster.client.put('a/2', '1');
    for (const endpoint of cluster.endpoints) {
      const member = cluster.client.at(endpoint);
      await until('the keys to be counted', async () => ((await member.limits())[0]?.usage?.keys === 2 ? true : null));
      await assert.rejects(member.put('a/3', '1'), { code: 'limit_reached', status: 409 });
      const txn = { then: [{ put: { key: 'b/1', value: '1' } }, { put: { key: 'a/3', value: '1' } }] };
      await assert.rejects(member.txn(txn), { code: 'limit_reached' });
      const body = JSON.stringify({ key: base64('a/3'), value: base64('1') });
      const response = await fetch(`${endpoint}/v3/kv/put`, { method: 'POST', body });
      const { code, message } = (await response.json()) as { code: number; message: string };
      assert.equal(code, 8);
      assert.match(message, /^etcdserver: mvcc: database space exceeded: 'a\/' has 2 of 2 keys: delete keys, or raise/);
      await member.put('a/2', 'another value');
      await member.put('b/1', '1');
    }
    await ok('del', 'a/1');
    await cluster.client.put('a/3', '1');
  });

  test('lists and removes quotas, and explains invalid ones', async () => {
    await ok('limit', 'set', 'a/', '--bytes=1MiB', '--writes-per-second=5000');
    assert.match(await ok('limit', 'list'), /^PREFIX +KEYS +BYTES +WRITES\/S\na\/ +2 +\d+ B of 1.0 MiB +5000\n$/);
    assert.match(await refused('limit', 'set', 'a/'), /specify at least one of --keys/);
    assert.match(await refused('limit', 'set', 'a/x', '--keys=1'), /'a\/x' and 'a\/' overlap/);
    assert.match(await refused('limit', 'set', 'c/', '--bytes=much'), /a size such as/);
    assert.equal(await ok('limit', 'remove', 'a/'), "removed the quota of 'a/'\n");
    assert.match(await refused('limit', 'remove', 'a/'), /'a\/' has no quota/);
  });

  test("quotas survive a restore, except from a snapshot in etcd's format", async (t) => {
    await using directory = await temporaryDirectory();
    await ok('limit', 'set', 'a/', '--keys=2');
    const port = await freePorts(4);
    const expected = [
      { format: [], keys: [2] },
      { format: ['--format=etcd'], keys: [] },
    ];
    for (const [n, { format, keys }] of expected.entries()) {
      const [file, data] = [join(directory.path, `file-${n}`), join(directory.path, `data-${n}`)];
      await ok('snapshot', 'save', ...format, file);
      const at = ['--members=1', `--port=${port + 2 * n}`, `--data-dir=${data}`];
      const restored = await run(['snapshot', 'restore', file, ...at]);
      assert.equal(restored.code, 0, restored.stderr);
      const program = start(['up', ...at]);
      t.after(() => program[Symbol.asyncDispose]());
      await program.printed('The cluster is ready');
      const client = createClient({ endpoints: [`http://127.0.0.1:${port + 2 * n}`] });
      assert.deepEqual(
        (await client.limits()).map((limit) => limit.keys),
        keys,
      );
      assert.equal((await client.get('a/2'))?.value, 'another value');
      await program[Symbol.asyncDispose]();
    }
  });

  test('a user with only prefix permissions can neither set nor list quotas', async () => {
    const root = '--user=root:secret';
    await cluster.run(['user', 'add', 'root', '--new-password-file=-'], 'secret\n');
    await ok('auth', 'enable');
    await cluster.run(['user', 'add', 'team', '--new-password-file=-', root], 'pass\n');
    await ok('role', 'add', 'team', root);
    await ok('role', 'grant-permission', 'team', 'readwrite', 'a/', '--prefix', root);
    await ok('user', 'grant-role', 'team', 'team', root);
    await ok('put', 'a/2', '3', '--user=team:pass');
    for (const args of [['set', 'a/', '--keys=9'], ['remove', 'a/'], ['list']]) {
      assert.match(await refused('limit', ...args, '--user=team:pass'), /user 'team' does not have the root role/);
      assert.match(await refused('limit', ...args), /authentication is enabled/);
    }
    assert.match(await ok('limit', 'list', root), /a\/ +2 of 2/);
  });
});
