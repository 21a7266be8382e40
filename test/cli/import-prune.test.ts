/** `quorate import --prune` */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { UpCluster } from './testing/cluster.ts';
import { start } from './testing/program.ts';

let cluster: UpCluster;
before(async () => {
  cluster = await UpCluster.start(1);
});
after(() => cluster[Symbol.asyncDispose]());

const prune = (input: string, ...args: string[]) => cluster.run(['import', '-', '--prune', ...args], input);

async function contents(prefix: string): Promise<Record<string, string>> {
  const items = [];
  for await (const item of cluster.client.range({ prefix })) items.push(item);
  return Object.fromEntries(items.map(({ key, value }) => [key.slice(prefix.length), value]));
}

test('makes a prefix equal to a file after a confirmation, except for leased and excluded keys', async () => {
  const { client } = cluster;
  const { id: lease } = await client.grantLease(600);
  for (const key of ['changed', 'same', 'removed', 'db/host']) await client.put(`prod/${key}`, 'old');
  await client.put('prod/session', 'old', { lease });
  await client.put('prod-eu/a', 'old');
  const file = 'changed: new\nsame: old\nadded: new\ndb: {host: staging}\n';
  const args = ['--to-prefix=prod/', '--exclude=prod/db/'];
  const before = await contents('prod');
  const asked = await prune(file, ...args);
  const listed = 'overwrite\tprod/changed\ncreate\tprod/added\ndelete\tprod/removed\nskipped\tprod/session\n';
  assert.deepEqual([asked.code, asked.stdout], [1, listed]);
  const previewed = await prune(file, ...args, '--dry-run', '--diff', '--json');
  assert.equal(previewed.code, 0);
  assert.partialDeepStrictEqual(JSON.parse(previewed.stdout.split('\n')[0]!), { old_value: 'old', new_value: 'new' });
  assert.deepEqual(await contents('prod'), before);

  const { code, stderr } = await prune(file, ...args, '--yes');
  assert.equal(code, 0, stderr);
  assert.match(stderr, /\nto undo: quorate revert \d+ prod\/ --prefix --endpoints=\S+\n$/);
  const { '/removed': _, ...kept } = before;
  assert.deepEqual(await contents('prod'), { ...kept, '/changed': 'new', '/added': 'new' });
});

test('an export prunes only below its own prefix', async () => {
  for (const key of ['stage/db/host', 'live/db/host', 'live/db/port', 'live/color']) await cluster.client.put(key, '1');
  const { stdout } = await cluster.run(['export', 'stage/db/']);
  assert.equal((await prune(stdout, '--from-prefix=stage/', '--to-prefix=live/', '--yes')).code, 0);
  assert.deepEqual(await contents('live/'), { color: '1', 'db/host': '1' });
});

test('refuses a file that does not describe a whole prefix', async () => {
  await cluster.client.put('safe/a', '1');
  const [begin, end] = ['{"quorate_export":1,"prefix":"safe/"}\n', '{"quorate_export_end":true}\n'];
  const entry = '{"key":"safe/b","value":"1"}\n';
  const listing = (kv: object, more: boolean) =>
    JSON.stringify({ header: { revision: 1 }, kvs: [{ key: btoa('b'), ...kv }], more });
  const cases: readonly (readonly [string, readonly string[], RegExp])[] = [
    [entry, [], /needs a prefix/],
    [begin + entry + end, ['--to-prefix='], /prefix/],
    ['', ['--to-prefix=safe/'], /is empty/],
    [begin + end, [], /has no keys/],
    [begin + entry, [], /truncated/],
    [begin + entry + end + (begin + entry + end).replaceAll('safe', 'other'), [], /several prefixes/],
    [listing({ value: btoa('1') }, true), ['--to-prefix=safe/'], /partial listing/],
    [listing({}, false), ['--to-prefix=safe/'], /has no values/],
    ['{"key":"b","value":"1","mod_revision":2}', ['--to-prefix=safe/'], /quorate get may have listed only some/],
    [begin + entry + end, ['--exclude=a'], /--exclude a is not under 'safe\/'/],
  ];
  for (const [input, args, expected] of cases) {
    const { code, stderr } = await prune(input, ...args, '--yes');
    assert.notEqual(code, 0, input);
    assert.match(stderr, expected);
  }
  assert.deepEqual(await contents('safe/'), { a: '1' });
});

test('a plain import also excludes keys, shows differences, and prints its undo', async () => {
  const { revision } = await cluster.client.put('plain/a', 'old');
  const args = ['import', '-', '--to-prefix=plain/', '--overwrite', '--exclude=plain/b', '--diff'];
  const { stdout, stderr } = await cluster.run(args, 'a: new\nb: new\n');
  assert.equal(stdout, 'overwritten\tplain/a\n\t- old\n\t+ new\n0 created, 1 overwritten, 0 unchanged\n');
  const undo = `quorate revert ${revision + 1} plain/a --endpoints=${cluster.endpoints[0]}`;
  assert.equal(stderr, `the previous state is at revision ${revision}\nto undo: ${undo}\n`);
});

test('a plain import refuses an exclusion that lacks the target prefix', async () => {
  const { code, stderr } = await cluster.run(['import', '-', '--to-prefix=idle/', '--exclude=host'], 'host: new\n');
  assert.equal(code, 2);
  assert.match(stderr, /--exclude host is not under 'idle\/'/);
  assert.deepEqual(await contents('idle/'), {});
});

test('a plain import of exports refuses an exclusion that is under none of their prefixes', async () => {
  const exportOf = (prefix: string) =>
    `{"quorate_export":1,"prefix":"${prefix}"}\n{"key":"${prefix}secret","value":"1"}\n{"quorate_export_end":true}\n`;
  const run = (exclusion: string) =>
    cluster.run(['import', '-', `--exclude=${exclusion}`], exportOf('two/a/') + exportOf('two/b/'));
  const { code, stderr } = await run('secret');
  assert.equal(code, 2);
  assert.match(stderr, /--exclude secret is not under 'two\/a\/'/);
  assert.deepEqual(await contents('two/'), {});
  assert.equal((await run('two/b/secret')).code, 0);
  assert.deepEqual(await contents('two/'), { 'a/secret': '1' });
});

test('an import that a closed pipe stops is a failure, unless it only lists changes', async () => {
  const cases = [
    [['--prune', '--yes'], 1],
    [['--diff'], 1],
    [['--prune', '--dry-run'], 0],
    [['--prune', '--dry-run', '--exit-code'], 3],
  ] as const;
  for (const [args, expected] of cases) {
    await using program = start(['import', '-', '--to-prefix=piped/', ...args], { env: cluster.env, input: 'a: 1\n' });
    program.child.stdout!.destroy();
    assert.equal((await program.ended).code, expected, args.join(' '));
    await cluster.client.deletePrefix('piped/');
  }
});

test('refuses a target prefix that ends inside a name, and would prune its siblings', async () => {
  for (const key of ['env/qa/a', 'env/qa2/a', 'env/dev/a', 'env/QA_NEW', 'env/QA_OLD'])
    await cluster.client.put(key, '1');
  const before = await contents('env/');
  const exported = async (prefix: string) => (await cluster.run(['export', prefix])).stdout;
  const withSlash = await exported('env/dev/');
  for (const input of ['a: 2\n', '/a: 2\n', withSlash, await exported('env/dev')]) {
    const { code, stderr } = await prune(input, '--to-prefix=env/qa', '--yes');
    assert.equal(code, 2, input);
    assert.match(stderr, /--to-prefix env\/qa .* end it with a separator/);
  }
  assert.deepEqual(await contents('env/'), before);

  // Another separator is fine, and so is an export that supplies the slash.
  assert.equal((await prune('NEW: 1\n', '--to-prefix=env/QA_', '--yes')).code, 0);
  assert.equal((await prune(withSlash, '--from-prefix=env/dev', '--to-prefix=env/qa', '--yes')).code, 0);
  assert.deepEqual(Object.keys(await contents('env/')), ['QA_NEW', 'dev/a', 'qa/a', 'qa2/a']);
});

test('refuses a wildcard in an exclusion, which would protect no key', async () => {
  await cluster.client.put('glob/keep/a', '1');
  const { code, stderr } = await prune('b: 1\n', '--to-prefix=glob/', '--exclude=glob/keep/*', '--yes');
  assert.equal(code, 2);
  assert.match(stderr, /Wildcards are not supported/);
  assert.deepEqual(await contents('glob/'), { 'keep/a': '1' });
});

test('a diff shows invisible differences in a pipe, such as the log of a CI job', async () => {
  await cluster.client.put('blank/a', 'x ');
  const { stdout } = await prune('{"a":"x\\u200b"}', '--to-prefix=blank/', '--diff', '--dry-run');
  assert.equal(stdout, 'overwrite\tblank/a\n\t- "x "\n\t+ "x\\u200b"\n');
});

test('with --exit-code, only drift exits with 1', async () => {
  const cases = [
    ['import - --to-prefix=drift/', 'a: 1', 1],
    ['import - --to-prefix=drift/ --prune', 'a: 1', 1],
    ['import - --to-prefix=drift/', 'a: [', 3],
    ['rewind drift/ --prefix --to=999999', '', 3],
    ['revert 999999 drift/ --prefix', '', 3],
  ] as const;
  for (const [command, input, expected] of cases)
    assert.equal(
      (await cluster.run([...command.split(' '), '--dry-run', '--exit-code'], input)).code,
      expected,
      command,
    );
});
