import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { after, before, describe, test } from 'node:test';
import { runStep } from '../../cli/key-sync/run-step.ts';
import { createClient } from '../../client/client.ts';
import { operation } from '../../client/keys/transaction.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { UpCluster } from './testing/cluster.ts';
import { run } from './testing/program.ts';

describe('quorate rewind', () => {
  let cluster: UpCluster;
  before(async () => {
    cluster = await UpCluster.start(1);
  });
  after(() => cluster[Symbol.asyncDispose]());

  const rewind = async (...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await cluster.run(['rewind', ...args]);
    assert.equal(code, 0, stderr);
    return stdout;
  };
  /** The keys with their values and leases, without revisions. */
  const contents = async (prefix: string): Promise<unknown[]> => {
    const items = [];
    for await (const { keyBytes, valueBytes, lease } of cluster.client.range({ prefix })) {
      items.push({ keyBytes, valueBytes, lease });
    }
    return items;
  };

  test('undoes deletes, updates and creations in one revision that watchers see', async () => {
    const { client } = cluster;
    const binary = Uint8Array.from([...Buffer.from('mixed/'), 0xff, 0x00, 0x80]);
    await client.put('mixed/deleted', '1');
    await client.put('mixed/changed', '1');
    await client.put('mixed/rewritten', 'same');
    await client.put('other', '1');
    const { revision } = await client.put(binary, Uint8Array.from([0xfe, 0x00, 0x0a]));
    const past = await contents('mixed/');
    await client.deletePrefix('mixed/');
    await client.put('mixed/changed', '2');
    await client.put('mixed/rewritten', 'same');
    await client.put('mixed/new', '1');
    const last = await client.put('other', '2');

    const shown =
      'revert\tmixed/changed\nrestore\tmixed/deleted\ndelete\tmixed/new\nrestore\t"mixed/\\udcff\\u0000\\udc80"\n';
    const asked = await cluster.run(['rewind', 'mixed/', '--prefix', `--to=${revision}`]);
    assert.deepEqual([asked.code, asked.stdout], [1, shown]);
    assert.match(asked.stderr, /4 to change in one transaction\nquorate: nothing was changed: .* --yes\n$/);
    assert.equal((await client.status()).revision, last.revision);

    const done = await rewind('mixed/', '--prefix', `--to=${revision}`, '--yes');
    assert.equal(done, `${shown}changed 4 keys at revision ${last.revision + 1}\n`);
    assert.deepEqual(await contents('mixed/'), past);
    assert.equal((await client.get('other'))?.value, '2');
    for await (const batch of client.watch({ prefix: '', startRevision: last.revision + 1 })) {
      assert.deepEqual([batch.revision, batch.events.length], [last.revision + 1, 4]);
      break;
    }
    assert.equal(await rewind('mixed/', '--prefix', `--to=${revision}`, '--yes'), '');
  });

  test('--only-deleted keeps the writes that followed the delete', async () => {
    const { client } = cluster;
    await client.put('only/deleted', 'old');
    const { revision } = await client.put('only/recreated', 'old');
    await client.deletePrefix('only/');
    for (const key of ['only/new', 'only/recreated']) await client.put(key, 'new');
    const done = await rewind('only/', '--prefix', `--to=${revision}`, '--only-deleted', '--yes');
    assert.match(done, /^restore\tonly\/deleted\nchanged 1 key /);
    const values = [];
    for await (const { value } of client.range({ prefix: 'only/' })) values.push(value);
    assert.deepEqual(values, ['old', 'new', 'new']);
  });

  test('suggests likely mistakes when nothing differs', async () => {
    const { client } = cluster;
    await client.put('forgotten/a', '1');
    const { revision } = await client.deletePrefix('forgotten/');
    const withPrefix = await cluster.run(['rewind', 'forgotten/', '--prefix', `--to=${revision}`]);
    const undo = `use --to ${revision - 1} to undo revision ${revision} itself`;
    assert.equal(withPrefix.stderr, `rewind to revision ${revision}: nothing to change; ${undo}\n`);
    const single = await cluster.run(['rewind', 'forgotten/', `--to=${revision - 1}`]);
    assert.match(single.stderr, /: nothing to change; use --prefix to include all keys that start with this key; /);
  });

  test('rewinds a single key without the keys that start with it', async () => {
    const { client } = cluster;
    await client.put('single/a', '1');
    const { revision } = await client.put('single/a/b', '1');
    await client.put('single/a', '2');
    await client.put('single/a/b', '2');
    const [shown, done] = (await rewind('single/a', `--to=${revision}`, '--yes', '--json')).trim().split('\n');
    assert.deepEqual(JSON.parse(shown!), { change: 'revert', key: 'single/a', mod_revision: revision + 1 });
    assert.deepEqual(JSON.parse(done!), { revision: revision + 3, changed: 1 });
    assert.equal((await client.get('single/a/b'))?.value, '2');
  });

  test('restores the lease of a key if it still exists, and otherwise skips the key', async () => {
    const { client } = cluster;
    const [living, ended] = [await client.grantLease(600), await client.grantLease(600)];
    await client.put('leased/living', '1', { lease: living.id });
    const { revision } = await client.put('leased/ended', '1', { lease: ended.id });
    await client.delete('leased/living');
    await client.revokeLease(ended.id);
    const shown = await rewind('leased/', '--prefix', `--to=${revision}`, '--yes');
    assert.match(shown, /^expired\tleased\/ended\nrestore\tleased\/living\nchanged 1 /);
    assert.equal((await client.get('leased/living'))?.lease, living.id);
    assert.equal(await client.get('leased/ended'), null);
  });

  test('splits changes that exceed one transaction', async () => {
    const { client } = cluster;
    const large = 'x'.repeat(1.5 * 1024 * 1024);
    await client.put('many/0-large', large);
    let revision = 0;
    for (let hundred = 0; hundred < 3; hundred++) {
      const keys = Array.from({ length: 100 }, (_, index) => `many/${hundred}/${index}`);
      ({ revision } = await client.txn({ then: keys.map((key) => operation.put(key, '"\n\u0001'.repeat(500))) }));
    }
    const past = await contents('many/');
    await client.deletePrefix('many/');
    const { code, stderr } = await cluster.run(['rewind', 'many/', '--prefix', `--to=${revision}`, '--yes']);
    assert.equal(code, 0, stderr);
    assert.match(
      stderr,
      /301 to change in about \d transactions\nthe previous state is at revision \d+\napplied 301 of 301 changes\nto undo: quorate revert \d+-\d+ many\/ --prefix \S+\n$/,
    );
    assert.deepEqual(await contents('many/'), past);
  });

  test('a step with a concurrently changed key fails as a whole, and names the key', async () => {
    const { client } = cluster;
    const { revision } = await client.put('guarded/a', '1');
    const wanted = await client.get('guarded/a');
    await client.put('guarded/a', '2');
    const steps = [
      { key: Buffer.from('guarded/b'), modRevision: 0, wanted },
      { key: Buffer.from('guarded/a'), modRevision: revision, wanted },
    ] as const;
    await assert.rejects(runStep(client, steps), /^UserError: 'guarded\/a' changed in the meantime, /);
    assert.equal(await client.get('guarded/b'), null);
  });

  test('leaves the keys of locks alone, in both directions', async () => {
    const { client } = cluster;
    const [released, held] = [await client.grantLease(600), await client.grantLease(600)];
    const [releasedKey, heldKey] = [`shop/a/${BigInt(released.id).toString(16)}`, `shop/b/${held.id}`];
    await client.put('shop/color', 'green');
    const { revision } = await client.put(releasedKey, '', { lease: released.id });
    await client.delete(releasedKey);
    await client.put(heldKey, '', { lease: held.id });
    await client.put('shop/color', 'wrong');
    const shown = await rewind('shop/', '--prefix', `--to=${revision}`, '--yes');
    assert.ok(shown.startsWith(`skipped\t${releasedKey}\nskipped\t${heldKey}\nrevert\tshop/color\nchanged 1 `), shown);
    assert.deepEqual([await client.get(releasedKey), (await client.get(heldKey))?.lease], [null, held.id]);
  });

  test('prints values only with --diff, and an undo without the password', async () => {
    const { client } = cluster;
    await client.put('diff/kept', 'old');
    const { revision } = await client.put('diff/a b', 'old\nline');
    await client.put('diff/kept', 'new');
    const last = await client.put('diff/a b', 'new');
    const args = ['rewind', 'diff/', '--prefix', `--to=${revision}`, '--exclude=diff/kept', '--user=ann:secret'];
    assert.equal((await cluster.run(args)).stdout, 'revert\tdiff/a b\n');
    const { stdout, stderr } = await cluster.run([...args, '--diff', '--yes']);
    assert.match(stdout, /^revert\tdiff\/a b\n\t- new\n\t\+ "old\\nline"\nchanged 1 /);
    const undo = `quorate revert ${last.revision + 1} 'diff/a b' --endpoints=${cluster.endpoints[0]} --user=ann`;
    assert.ok(stderr.endsWith(`to undo: ${undo}\n`), stderr);
  });

  test('never undoes a write from before the time', async () => {
    const { client } = cluster;
    await until('a time to be noted', () => client.revisionAt(new Date()).catch(() => null));
    const { revision } = await client.put('timed', '1');
    const time = new Date().toISOString();
    await client.delete('timed');
    const result = await cluster.run(['rewind', 'timed', `--to=${time}`, '--yes']);
    assert.equal(result.code, 1);
    assert.match(result.stderr, new RegExp(`cannot tell .*\n  revision ${revision + 1}: delete timed\n`));
    assert.match((await cluster.run(['rewind', 'untouched', `--to=${time}`])).stderr, /nothing to change/);
    const { code, stderr } = await cluster.run(['rewind', 'timed', '--to=2001-02-03T04:05:06Z']);
    assert.equal(code, 1);
    assert.match(stderr, /no revision is recorded for 2001-02-03T04:05:06.000Z: the oldest recorded time is 20/);
  });

  test('reports the oldest available revision', async () => {
    const { client } = cluster;
    await client.put('history', '1');
    const { revision } = await client.put('history', '2');
    await client.compact(revision);
    const { code, stderr } = await cluster.run(['rewind', 'history', `--to=${revision - 1}`]);
    assert.equal(code, 1);
    assert.match(stderr, new RegExp(`compacted: the oldest that can be read is ${revision}; .* --from DESTINATION\n$`));
  });

  // This test must be last, because it enables authentication.
  test('needs permissions only for its keys', async () => {
    const [endpoint] = cluster.endpoints;
    const administer = async (call: string, body: object): Promise<{ token?: string }> => {
      const response = await fetch(`${endpoint}/v3/auth/${call}`, { method: 'POST', body: JSON.stringify(body) });
      assert.ok(response.ok, call);
      return (await response.json()) as { token?: string };
    };
    const { client } = cluster;
    const { id: lease } = await client.grantLease(600);
    await client.put('foreign/a', '1', { lease: (await client.grantLease(600)).id });
    const { revision } = await client.put('mine/a', '1', { lease });
    await client.delete('mine/a');
    for (const name of ['root', 'owner']) {
      await administer('user/add', { name, password: name });
      await administer('role/add', { name });
      await administer('user/grant', { user: name, role: name });
    }
    const [key, range_end] = ['mine/', 'mine0'].map((text) => Buffer.from(text).toString('base64'));
    await administer('role/grant', { name: 'owner', perm: { permType: 'READWRITE', key, range_end } });
    await administer('enable', {});
    await using directory = await temporaryDirectory();
    const { token } = await administer('authenticate', { name: 'owner', password: 'owner' });
    await writeFile(`${directory.path}/token`, token!);
    const env = { ...cluster.env, QUORATE_TOKEN_FILE: 'token' };
    const done = await run(['rewind', 'mine/', '--prefix', `--to=${revision}`, '--yes'], { env, cwd: directory.path });
    assert.match(done.stdout, /^restore\tmine\/a\nchanged 1 /);
    // The undo needs neither that environment nor that directory.
    const undone = await run([.../^to undo: quorate (.*)$/m.exec(done.stderr)![1]!.split(' '), '--yes']);
    assert.match(undone.stdout, /^delete\tmine\/a\nchanged 1 /, undone.stderr);

    // With an author, each change has its exact time.
    const owner = createClient({ endpoints: cluster.endpoints, token: token! });
    await until('a time to be noted since the compaction', () => owner.revisionAt(new Date()).catch(() => null));
    await owner.put('mine/b', 'good');
    const time = await until('the clock to pass the write', async () => {
      const written = (await owner.history('mine/b').next()).value!.time!;
      return Date.now() > Date.parse(written) + 100 ? new Date(Date.parse(written) + 50) : null;
    });
    await owner.put('mine/b', 'mistake');
    await rewind('mine/', '--prefix', `--to=${time.toISOString()}`, '--yes', `--token-file=${directory.path}/token`);
    assert.equal((await owner.get('mine/b'))?.value, 'good');
    const blamed = await cluster.run([
      'blame',
      'mine/',
      '--prefix',
      '--limit=3',
      `--token-file=${directory.path}/token`,
    ]);
    assert.match(
      blamed.stdout,
      /KEY +VALUE\n.* owner +mine\/b +good\n.* owner +mine\/b +mistake\n.* owner +mine\/b +good\n$/,
    );
    const denied = await cluster.run(['blame', 'foreign/', '--prefix', `--token-file=${directory.path}/token`]);
    assert.deepEqual([denied.code, denied.stdout], [1, '']);
  });
});
