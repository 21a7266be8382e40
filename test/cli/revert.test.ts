// @test {"suite": "core"}
/** `quorate revert`, and the rules that it shares with `import` and `rewind`. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { createClient } from '../../client/client.ts';
import { operation } from '../../client/keys/transaction.ts';
import { startTestApi, type TestApiOptions } from '../../node/http-api/testing/start-test-api.ts';
import fc from '../fast-check.ts';
import { runToEnd } from '../guarantees/run-command.ts';
import { createTestDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { start } from './testing/program.ts';

async function setUp(t: TestContext, options: TestApiOptions = {}) {
  const { url, member } = await startTestApi(t, options);
  const client = createClient({ endpoints: [url], timeoutMs: 60_000 });
  const path = join(createTestDirectory(t), 'settings.yaml');
  const quorate = (line: string) => runToEnd([...line.split(' '), `--endpoints=${url}`, '--timeout=60s']);
  const save = (text: string) => {
    writeFileSync(path, text);
    return path;
  };
  return {
    url,
    member,
    client,
    quorate,
    save,
    importText: (text: string, flags: string) => quorate(`import ${save(text)} ${flags}`),
    put: async (key: string, value: string, lease?: string) => (await client.put(key, value, { lease })).revision,
    grant: async () => (await client.grantLease(600)).id,
    contents: async (revision?: number): Promise<Record<string, string>> => {
      const items = await Array.fromAsync(client.range({ prefix: '', revision }));
      return Object.fromEntries(items.map(({ key, value, lease }) => [key, lease ? `${value} (leased)` : value]));
    },
  };
}

/** Runs the undo that ends the output. */
async function undo({ stderr }: { stderr: string }) {
  const words = /^to undo: quorate (.*)$/m.exec(stderr)?.[1]?.split(' ') ?? assert.fail(stderr);
  const result = await runToEnd([...words, '--yes', '--timeout=60s']);
  assert.equal(result.code, 0, result.stderr);
  return result;
}

const settings = (count: number) => Array.from({ length: count }, (_, index) => `k${index}: 1\n`).join('');

for (const flag of ['--overwrite', '--prune']) {
  test(`the undo of an import with ${flag} keeps what another client wrote beside it, and has its own undo`, async (t) => {
    const { importText, put, contents } = await setUp(t);
    await put('config/a', '0');
    const imported = await importText('a: 1\nz: 1\n', `--to-prefix=config/ ${flag} --yes`);
    await put('config/neighbor', 'mine');
    const undone = await undo(imported);
    assert.equal(undone.stdout, 'revert\tconfig/a\ndelete\tconfig/z\nchanged 2 keys at revision 5\n');
    assert.deepEqual(await contents(), { 'config/a': '0', 'config/neighbor': 'mine' });
    assert.match((await undo(imported)).stderr, /^revert revision 3: nothing to change\n$/);
    await undo(undone);
    assert.deepEqual(await contents(), { 'config/a': '1', 'config/neighbor': 'mine', 'config/z': '1' });
  });
}

test('any revisions of any history are reverted exactly, or not at all', async (t) => {
  const { client, quorate, contents } = await setUp(t);
  const write = fc.dictionary(fc.constantFrom('a', 'b', 'c'), fc.constantFrom('1', '2', null), { minKeys: 1 });
  const histories = fc.array(fc.tuple(write, fc.boolean()), { minLength: 1, maxLength: 6 });
  const property = fc.property(histories, async (history) => {
    const selected: number[] = [];
    const targets = new Map<string, string | undefined>();
    const changedSince = new Set<string>();
    for (const [values, isSelected] of history) {
      const before = await contents();
      const changes = Object.entries(values).filter(([key, value]) => value !== null || key in before);
      if (changes.length === 0) continue;
      const then = changes.map(([key, value]) => (value === null ? operation.delete(key) : operation.put(key, value!)));
      const { revision } = await client.txn({ then });
      if (isSelected) selected.push(revision);
      for (const [key] of changes) {
        if (isSelected) targets.getOrInsert(key, before[key]);
        else if (targets.has(key)) changedSince.add(key);
      }
    }
    if (selected.length === 0) return;
    const present = await contents();
    const conflicts = [...changedSince].filter((key) => present[key] !== targets.get(key)).sort();
    const { code, stdout } = await quorate(`revert ${selected.join()} --all --yes`);
    assert.deepEqual(stdout.match(/(?<=^conflict\t).*/gm) ?? [], conflicts);
    assert.equal(code, conflicts.length === 0 ? 0 : 1);
    const expected = { ...present, ...(conflicts.length === 0 && Object.fromEntries(targets)) };
    assert.deepEqual(await contents(), JSON.parse(JSON.stringify(expected)));
  });
  await fc.assert(property, { numRuns: 60 });
});

test('a conflict changes nothing, unless its key is excluded or outside the selection', async (t) => {
  const { client, quorate, put, contents } = await setUp(t);
  const { revision } = await client.txn({ then: ['p/a', 'p/b', 'p/bc', 'q'].map((key) => operation.put(key, '1')) });
  await put('p/a', '2');
  const refused = await quorate(`revert ${revision} p/ --prefix --yes`);
  assert.deepEqual([refused.code, refused.stdout], [1, 'conflict\tp/a\ndelete\tp/b\ndelete\tp/bc\n']);
  assert.match(refused.stderr, /^quorate: cannot revert revision 2, because 1 key has changed since, .*--exclude/);
  assert.match((await quorate(`revert ${revision} p/b --yes`)).stdout, /^delete\tp\/b\nchanged 1 /);
  await quorate(`revert ${revision} p/ --prefix --exclude=p/a --exclude=p/unused --yes`);
  assert.deepEqual(await contents(), { 'p/a': '2', q: '1' });
});

test('a compacted or future revision is an error', async (t) => {
  const { client, quorate, put, contents } = await setUp(t);
  const [, compacted, oldest] = [await put('a', '1'), await put('a', '2'), await put('b', '1')];
  await client.compact(compacted);
  for (const list of [compacted, `${compacted}-${oldest}`]) {
    const { code, stderr } = await quorate(`revert ${list} --all --yes`);
    assert.equal(code, 1);
    assert.match(stderr, /^quorate: cannot revert revision 3, .* compacted: .*rewind --to 2 --from DESTINATION\n$/);
  }
  assert.match((await quorate(`revert ${oldest}-99 --all --yes`)).stderr, /revision 99 does not exist/);
  await quorate(`revert ${oldest} --all --yes`);
  assert.deepEqual(await contents(), { a: '2' });
});

test('all keys need --all, and an exclusion must lie in the selection', async (t) => {
  const { quorate, put, contents } = await setUp(t);
  for (const command of ['rewind --to=1', 'revert 2-9']) {
    await put('app/secret', '1');
    for (const flags of ['--prefix', 'app/ --all', 'app/ --prefix --exclude=secret', '--all --exit-code'])
      assert.equal((await quorate(`${command} ${flags} --yes`)).code, 2, flags);
  }
  assert.deepEqual(await contents(), { 'app/secret': '1' });
  await quorate('rewind --all --to=1 --exclude=unused --yes');
  assert.deepEqual(await contents(), {});
});

test('--dry-run changes nothing, and with --exit-code fails on drift', async (t) => {
  const { quorate, save, put, grant, contents } = await setUp(t);
  await put('p/a', '1');
  await put('p/a', '2');
  await put('p/live', '1', await grant());
  const file = `import ${save('a: 1')} --to-prefix=p/`;
  const commands = ['rewind p/ --prefix --to=2', 'revert 3 p/ --prefix', `${file} --overwrite`, `${file} --prune`];
  const codesOf = async (flags: string) => {
    const codes = [];
    for (const command of commands) codes.push((await quorate(`${command} --dry-run ${flags}`)).code);
    return codes;
  };
  assert.deepEqual(await codesOf('--yes'), [0, 0, 0, 0]);
  assert.deepEqual(await codesOf('--exit-code'), [1, 1, 1, 1]);
  assert.equal((await contents())['p/a'], '2');
  await put('p/a', '1');
  assert.deepEqual(await codesOf('--exit-code'), [0, 0, 0, 0]);
});

test('--diff lists the changed paths of JSON values, and --json keeps the whole values', async (t) => {
  const { quorate, save, put } = await setUp(t);
  for (const value of ['{"a":1,"b":1}', '{"a":1,"b":2}']) await put('p', value);
  const file = `import ${save('a: 1\nb: 1')} --to-prefix=p --depth=0 --overwrite`;
  for (const command of ['rewind p --to=2', 'revert 3 p', file])
    assert.match((await quorate(`${command} --dry-run --diff`)).stdout, /^\w+\tp\n\t- b: 2\n\t\+ b: 1\n/);
  const { stdout } = await quorate('revert 3 p --dry-run --diff --json');
  assert.partialDeepStrictEqual(JSON.parse(stdout), { old_value: '{"a":1,"b":2}', new_value: '{"a":1,"b":1}' });
});

test('a rewind deletes a leased key only by name, a revert also by prefix, and neither deletes a lock', async (t) => {
  const { quorate, put, grant, contents } = await setUp(t);
  const lease = await grant();
  const lock = `app/lock/${lease}`;
  const revision = await put('app/limit', '1');
  for (const key of ['app/limit', 'app/services/a', 'app/services/b', lock]) await put(key, '2', lease);
  const { stdout } = await quorate(`rewind app/ --prefix --to=${revision} --yes`);
  assert.match(stdout, /^revert\tapp\/limit\n(skipped\t.*\n){3}changed 1 /);
  for (const key of ['app/services/a', lock]) await quorate(`rewind ${key} --to=${revision} --yes`);
  assert.deepEqual(await contents(), { 'app/limit': '1', 'app/services/b': '2 (leased)', [lock]: '2 (leased)' });
  await quorate(`revert ${revision + 2}-${revision + 4} app/ --prefix --yes`);
  assert.deepEqual(await contents(), { 'app/limit': '1', [lock]: '2 (leased)' });
});

for (const flag of ['--overwrite', '--prune']) {
  test(`an import with ${flag} makes a leased key permanent, unless the file has the lease or it is a lock`, async (t) => {
    const { importText, put, grant, contents } = await setUp(t);
    const lease = await grant();
    for (const key of ['limit', 'marked', `lock/${lease}`]) await put(`p/${key}`, '1', lease);
    const before = await contents();
    const entries = [{ key: 'limit' }, { key: 'marked', lease }, { key: `lock/${lease}` }];
    const file = entries.map((entry) => JSON.stringify({ ...entry, value: '1' })).join('\n');
    const careful = await importText(file, '--to-prefix=p/ --include-leased');
    assert.equal(careful.code, 1);
    assert.match(careful.stdout, /^kept\tp\/limit\n0 created, 0 overwritten, 1 unchanged, 1 kept .* 1 skipped/);
    const imported = await importText(file, `--to-prefix=p/ --include-leased ${flag} --yes`);
    assert.match(imported.stderr, /warning: 'p\/limit' has a lease, and this change makes it permanent/);
    assert.deepEqual(await contents(), { ...before, 'p/limit': '1' });
    await undo(imported);
    assert.deepEqual(await contents(), before);
  });
}

test('--prune --yes refuses a file that keeps no key, but not a first deploy', async (t) => {
  const { importText, put, grant, contents } = await setUp(t);
  await put('p/live', '1', await grant());
  await put('p/host', '1');
  const flags = '--to-prefix=p/ --prune --exclude=p/host';
  assert.equal((await importText('a: 1\nb: 1\n', `${flags} --yes`)).code, 0);
  const before = await contents();
  for (const file of ['404: Not Found', '404: Not Found\nlive: 1\nhost: 1']) {
    const { code, stderr } = await importText(file, `${flags} --yes`);
    assert.equal(code, 1);
    assert.match(stderr, /keeps none of the keys under 'p\/', and has only 'p\/404'.*: check the file, .* prompt/);
  }
  assert.match((await importText('404: Not Found', `${flags} --dry-run`)).stderr, /^warning: .* keeps none/);
  assert.deepEqual(await contents(), before);
  assert.equal((await importText('b: 2', `${flags} --yes`)).code, 0);
});

test('a nearby change makes a time ambiguous only if the rewind would write its key', async (t) => {
  const { client, member, quorate, put, grant, contents } = await setUp(t);
  await put('p/deleted', '1');
  const revision = await put('p/busy', '1');
  await put('p/live', '1', await grant());
  const latest = await put('p/busy', '2');
  await client.delete('p/deleted');
  const found = { isKnown: true, revision, firstRevision: revision, latestRevision: latest, wallMs: 0 };
  t.mock.method(member, 'revisionAt', async () => found);
  const rewind = 'rewind p/ --prefix --to=1m --yes';
  assert.match((await quorate(rewind)).stderr, /cannot tell .*\n {2}revision 5: put p\/busy\npass --to/);
  assert.equal((await quorate(`${rewind} --exclude=p/busy --dry-run`)).code, 0);
  await quorate(`${rewind} --only-deleted`);
  assert.deepEqual(await contents(), { 'p/busy': '2', 'p/deleted': '1', 'p/live': '1 (leased)' });
});

/** Calls `intercept` in place of each transaction that puts keys, with its number from 1. */
function interceptWrites(
  t: TestContext,
  { member }: Awaited<ReturnType<typeof setUp>>,
  intercept: (count: number, apply: () => Promise<unknown>) => Promise<unknown>,
): void {
  const propose = member.propose.bind(member);
  let count = 0;
  t.mock.method(member, 'propose', (...args: Parameters<typeof propose>) => {
    const [command] = args;
    const isStep = command.kind === 'Txn' && command.compares.length > 1;
    return isStep ? intercept(++count, () => propose(...args)) : propose(...args);
  });
}

test('the undo of a long import on a busy cluster is short, and leaves out the writes in between', async (t) => {
  const context = await setUp(t, { limits: { maxTxnOperations: 4 } });
  const { importText, put, contents } = context;
  interceptWrites(t, context, async (count, apply) => {
    await put(count === 10 ? 'p/kept' : 'other', '1');
    return apply();
  });
  const imported = await importText(settings(64), '--to-prefix=p/');
  t.mock.restoreAll();
  assert.match(imported.stderr, /to undo: quorate revert 3-19,21-33 p\/k --prefix /);
  await undo(imported);
  assert.deepEqual(await contents(), { other: '1', 'p/kept': '1' });
});

test('an import with an unknown outcome says so, and prints the undo of the rest', async (t) => {
  const context = await setUp(t);
  interceptWrites(t, context, async (count, apply) => {
    if (count > 1) throw new Error('the outcome is lost');
    return apply();
  });
  const { code, stderr } = await context.importText(settings(200), '--yes');
  assert.equal(code, 1);
  assert.match(stderr, /\nthe outcome of the last transaction is unknown, .*'k128'.*\nto undo: quorate revert 2 k /);
});

test('Ctrl-C prints the undo, also if the transaction in flight gets no response', async (t) => {
  const context = await setUp(t);
  const answer = Promise.withResolvers<void>();
  let sentCount = 0;
  interceptWrites(t, context, async (count, apply) => {
    sentCount = count;
    if (count === 2) await answer.promise;
    return apply();
  });
  await using program = start(['import', context.save(settings(1000)), `--endpoints=${context.url}`]);
  await until('the second transaction', () => sentCount === 2);
  program.child.kill('SIGINT');
  const { stderr } = await program.ended;
  answer.resolve();
  assert.equal(program.child.signalCode, 'SIGINT');
  assert.match(stderr, /\nthe outcome of the last .*'k128'.*\nto undo: quorate revert 2 k --prefix \S+\n$/);
});

test('reverts an increment, and a transaction that puts keys and then deletes them', async (t) => {
  const { client, quorate, put, contents } = await setUp(t);
  await put('app/old', 'kept');
  assert.equal((await quorate('increment app/stock 5')).stdout, '5\n');
  assert.equal((await quorate('increment app/stock -2')).stdout, '3\n');
  const limited = await quorate('increment app/stock --max 3');
  assert.deepEqual([limited.code, limited.stdout], [1, '']);
  assert.match(limited.stderr, /stays at 3, because adding 1 would exceed --max 3/);
  const keys = ['app/old', 'app/new'];
  const lists = [keys.map((key) => operation.put(key, 'brief')), keys.map((key) => operation.delete(key))];
  const { revision } = await client.txn({ then: lists.map((then) => ({ txn: { then } })) });
  for (const reverted of [revision, revision - 1]) {
    const { code, stderr } = await quorate(`revert ${reverted} app/ --prefix --yes`);
    assert.equal(code, 0, stderr);
  }
  assert.deepEqual(await contents(), { 'app/old': 'kept', 'app/stock': '5' });
});
