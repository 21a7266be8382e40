// @test {"needs": ["zsh"], "releaseOnly": true}

/** `quorate export`, `import` and `ls`, and the habits of etcdctl's users, against a real member. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { after, before, test } from 'node:test';
import { createClient } from '../../client/client.ts';
import { operation } from '../../client/keys/transaction.ts';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { assertPrints, linesOf, root } from '../docs/console-lines.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { UpCluster } from './testing/cluster.ts';
import { run } from './testing/program.ts';

let cluster: UpCluster;
before(async () => {
  cluster = await UpCluster.start(1);
});
after(() => cluster[Symbol.asyncDispose]());

async function ok(args: readonly string[], input?: string): Promise<string> {
  const { code, stdout, stderr } = await cluster.run([...args, '--timeout=60s'], input);
  assert.equal(code, 0, `quorate ${args.join(' ')}: ${stderr}`);
  return stdout;
}

const linesFor = (prefix: string, count: number): string =>
  Array.from({ length: count }, (_, at) => `{"key":"${prefix}${1000 + at}","value":"${at}"}\n`).join('');

/** Returns the keys without their prefix, and the values, in hexadecimal. */
async function contentsOf(prefix: string): Promise<string[]> {
  const { items } = (await cluster.client.pages({ prefix }).next()).value!;
  const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString('hex');
  return items.map(({ keyBytes, valueBytes }) => `${hex(keyBytes.subarray(prefix.length))} ${hex(valueBytes)}`);
}

test('the guide works', async () => {
  await using directory = await temporaryDirectory();
  await cluster.client.put('config/color', 'green');
  await cluster.client.put('config/db/host', 'db');
  const env = { ...process.env, ...cluster.env, PATH: `${root}/bin:${process.env['PATH']}` };
  for (const line of linesOf('docs/guides/export-import.md')) {
    const { stdout, stderr } = spawnSync('sh', ['-c', line.text], { cwd: directory.path, env, encoding: 'utf8' });
    assertPrints(line, stdout + stderr);
  }
});

test('binary keys and values, and a value of the maximum size, are copied exactly', async () => {
  const everyByte = Uint8Array.from({ length: 256 }, (_, byte) => byte);
  await cluster.client.put(Buffer.concat([Buffer.from('from/'), everyByte]), everyByte);
  await cluster.client.put('from/\ufeff🎉\n', '\ufeff"grüße"\r\n\u2028\x7f');
  await cluster.client.put('from/empty', '');
  await cluster.client.put('from/large', Buffer.alloc(1.5 * 1024 * 1024 - 10, 0xff));
  const exported = await ok(['export', 'from/']);
  assert.match(exported, /^[\n -~]+$/);
  assert.equal(await ok(['import', '-', '--to-prefix=to/'], exported), '4 created, 0 overwritten, 0 unchanged\n');
  assert.deepEqual(await contentsOf('to/'), await contentsOf('from/'));
});

test('existing and leased keys are written only when asked, and a dry run writes nothing', async () => {
  await cluster.client.put('own/same', '1');
  await cluster.client.put('own/different', 'mine');
  const file = `{"key":"own/same","value":"1"}{"key":"own/different","value":"2"}{"key":"own/lock","value":"3","lease":"5"}`;
  const all = ['import', '-', '--overwrite', '--include-leased'];
  assert.equal(
    await ok([...all, '--dry-run'], file),
    'overwritten\town/different\ncreated\town/lock\ndry run: 1 created, 1 overwritten, 1 unchanged\n',
  );
  const careful = await cluster.run(['import', '-'], file);
  assert.equal(careful.code, 1);
  assert.match(
    careful.stdout,
    /^kept\town\/different\n0 created, .* 1 kept .*--overwrite.* 1 skipped .*--include-leased/,
  );
  assert.equal(await ok(['get', '--prefix', 'own/']), 'own/different\tmine\nown/same\t1\n');
  await ok(all, file);
  assert.equal(await ok(['get', '--prefix', 'own/']), 'own/different\t2\nown/lock\t3\nown/same\t1\n');
  assert.equal((await cluster.client.get('own/lock'))?.lease, null);
  assert.equal((await cluster.client.get('own/same'))?.version, 1);
});

test('with --overwrite, the last of two entries for a key wins', async () => {
  await ok(['import', '-', '--overwrite'], '{"key":"twice","value":"1"}{"key":"twice","value":"2"}');
  assert.equal((await cluster.client.get('twice'))?.value, '2');
});

test('a dry run predicts the outcome of a repeated key, and creates no revision', async () => {
  const file = ['1', '1', '2'].map((value) => JSON.stringify({ key: 'thrice', value })).join('');
  const { revision } = await cluster.client.status();
  const summary = /1 created, 0 overwritten, 1 unchanged, 1 kept/;
  assert.match((await cluster.run(['import', '-', '--dry-run'], file)).stdout, summary);
  assert.equal((await cluster.client.status()).revision, revision);
  assert.match((await cluster.run(['import', '-'], file)).stdout, summary);
});

/** Asserts that the import and its dry run fail alike. */
async function assertRefused(args: readonly string[], input: string, message: RegExp): Promise<void> {
  for (const mode of [['--dry-run'], []]) {
    const { code, stderr } = await cluster.run(['import', '-', ...args, ...mode], input);
    assert.equal(code, 1, stderr);
    assert.match(stderr, message);
  }
}

test('a listing without values erases nothing', async () => {
  await cluster.client.put('full', 'green');
  const ofEtcd = `{"kvs":[{"key":"${btoa('full/new')}","value":"NQ=="}]}{"kvs":[{"key":"${btoa('full')}"}]}`;
  for (const listing of [ofEtcd, await ok(['get', '--prefix', 'full', '--keys-only', '--json'])])
    await assertRefused(['--overwrite'], listing, /key 'full'.*\nquorate: .*without --keys-only/);
  assert.equal(await ok(['get', '--prefix', 'full']), 'full\tgreen\n');
  const { code, stderr } = await cluster.run(['import', '-', '--overwrite'], '{"key":"full","value":""}');
  assert.equal(code, 0, stderr);
  assert.match(stderr, /^warning: all values are empty/);
  assert.equal((await cluster.client.get('full'))?.value, '');
});

test("a value above the members' limit stops the import before the first write", async (t) => {
  const { url } = await startTestApi(t, { limits: { maxRequestBytes: 2048 } });
  const file = (bytes: number) => linesFor('a/', 200) + JSON.stringify({ key: 'big', value: 'x'.repeat(bytes) });
  await assertRefused([`--endpoints=${url}`], file(2049), /key 'big' \(line 201\).*\nquorate: .*--max-request-size/);
  assert.equal(await createClient({ endpoints: [url] }).count(), 0);
  assert.match(await ok(['import', '-', `--endpoints=${url}`], file(2048)), /^201 created/);
});

test('a likely mistake gets the next step', async () => {
  const cases: [string[], number, RegExp][] = [
    [['put', 'blank', ''], 0, /^$/],
    [['put', 'blank', `@${root}/LICENSE`], 0, /quorate put KEY </],
    [['import', '@keys.json'], 1, /without Consul's '@'/],
    [['get', 'nothing/'], 1, /add --prefix/],
    [['del', 'nothing/*'], 0, /add --prefix/],
    [['watch', 'k', '--rev=1'], 2, /^quorate: unknown option '--rev=1': use --start-revision\n/],
  ];
  for (const [args, expectedCode, message] of cases) {
    const { code, stderr } = await cluster.run(args);
    assert.match(stderr, message);
    assert.equal(code, expectedCode, stderr);
  }
  const env = { ...cluster.env, ETCDCTL_ENDPOINTS: cluster.endpoints[0]!, ETCDCTL_USER: 'me:secret' };
  assert.equal(
    (await run(['get', 'blank'], { env })).stderr,
    'warning: quorate ignores ETCDCTL_USER: use QUORATE_USER\n',
  );
});

test('a truncated export writes nothing', async () => {
  const { code, stderr } = await cluster.run(
    ['import', '-'],
    `{"quorate_export":1,"prefix":""}\n${linesFor('cut/', 3000)}`,
  );
  assert.equal(code, 1);
  assert.match(stderr, /^quorate: standard input, line 3001: the export is truncated/);
  assert.equal(await cluster.client.count({ prefix: 'cut/' }), 0);
});

test('an import that a quota stops can be repeated', async () => {
  await cluster.client.setLimit('team/', { keys: 200 });
  const predicted = await cluster.run(['import', '-', '--dry-run'], linesFor('team/', 300));
  assert.equal(predicted.code, 1);
  assert.match(
    predicted.stderr,
    /^the import would stop at key 'team\/1200' \(line 201\)\nquorate: .*quota of 200 keys/,
  );
  const stopped = await cluster.run(['import', '-'], linesFor('team/', 300));
  assert.equal(stopped.code, 1);
  assert.match(
    stopped.stderr,
    /^importing .* about 3 transactions\nthe previous state .*\nstopped at key 'team\/1200' \(line 201\) after writing 200 keys\nto undo: .*\nquorate: .*200 of 200 keys/,
  );
  await cluster.client.setLimit('team/', { keys: 300, writes_per_second: 80 });
  assert.equal(await ok(['import', '-'], linesFor('team/', 300)), '100 created, 0 overwritten, 200 unchanged\n');
});

test('a rate quota slows only the keys that it covers', async () => {
  await cluster.client.setLimit('mixed/slow/', { writes_per_second: 50 });
  const file = linesFor('mixed/a/', 64) + linesFor('mixed/b/', 64) + linesFor('mixed/slow/', 60);
  await ok(['import', '-'], file);
  const { items } = (await cluster.client.pages({ prefix: 'mixed/' }).next()).value!;
  const transactions = Map.groupBy(items, ({ modRevision }) => modRevision).values();
  assert.deepEqual(
    [...transactions].map(({ length }) => length),
    [128, 30, 30],
  );
});

test('an import adapts to members that allow only small transactions', async (t) => {
  const { url } = await startTestApi(t, { limits: { maxTxnOperations: 10 } });
  const { stdout } = await run(['import', '-', `--endpoints=${url}`], { input: linesFor('a/', 50) });
  assert.equal(stdout, '50 created, 0 overwritten, 0 unchanged\n');
  assert.equal(await createClient({ endpoints: [url] }).count(), 50);
});

for (const isCompacted of [false, true]) {
  test(`an export ${isCompacted ? 'fails if its revision is compacted' : 'ignores later writes'}`, async (t) => {
    const { url, member } = await startTestApi(t, { limits: { maxPageItems: 2 } });
    const client = createClient({ endpoints: [url] });
    await client.txn({ then: ['a', 'b', 'c'].map((key) => operation.put(key, 'old')) });
    const range = member.range.bind(member);
    t.mock.method(member, 'range', async (...args: Parameters<typeof range>) => {
      const page = await range(...args);
      const { revision } = await client.put('c', 'new');
      if (isCompacted) await client.compact(revision);
      return page;
    });
    const { code, stdout, stderr } = await run(['export', `--endpoints=${url}`]);
    assert.equal(code, isCompacted ? 1 : 0);
    assert.equal(stdout.includes('quorate_export_end'), !isCompacted);
    if (isCompacted) assert.match(stderr, /revision 2 was compacted during the export/);
    else assert.match(stdout, /"key":"c","value":"old"/);
  });
}

test('ls lists one level, also across pages', async () => {
  const keys = ['ls/', 'ls/a', 'ls/a.b', 'ls/a/', 'ls/a0', 'ls/new\nline/x', 'ls0'];
  await ok(['import', '-'], linesFor('ls/a/', 600) + keys.map((key) => JSON.stringify({ key, value: '' })).join(''));
  assert.equal(await ok(['ls', 'ls/']), 'ls/\nls/a\nls/a.b\nls/a/\nls/a0\n"ls/new\\nline/"\n');
  assert.equal(await ok(['ls', 'ls', '--json']), '{"prefix":"ls/"}\n{"key":"ls0"}\n');
  assert.equal((await ok(['ls', 'ls/a/'])).split('\n').length, 602);
});

test("etcdctl's habits work", async () => {
  const address = new URL(cluster.endpoints[0]!).host;
  await cluster.client.grantLease(600, { id: String(0x694d5765fc71500bn) });
  const put = await run(['--endpoints', address, 'put', 'habit', '1', '--lease=694d5765fc71500b']);
  assert.equal(put.code, 0, put.stderr);
  assert.match((await run([`--endpoints=${address}`, 'lease', 'status', '694d5765fc71500b'])).stdout, /\nhabit\n$/);
});

test("users' text cannot forge lines or escape sequences, and binary keys stay distinct", async () => {
  const name = 'a\nb\x1b[2J';
  const escaped = 'a\\nb\\u001b[2J';
  for (const kind of ['user', 'role']) {
    const options = kind === 'user' ? ['--no-password'] : [];
    assert.equal(await ok([kind, 'add', name, ...options]), `added ${kind} '${escaped}'\n`);
    assert.equal(await ok([kind, 'list']), `"${escaped}"\n`);
  }
  assert.equal((await cluster.run(['get', name])).stderr, `quorate: key '"${escaped}"' not found\n`);
  for (const byte of [0xfe, 0xff]) await cluster.client.put(Uint8Array.of(0x7e, byte), 'a\u200bb');
  assert.equal(await ok(['get', '--prefix', '~']), '"~\\udcfe"\ta\u200bb\n"~\\udcff"\ta\u200bb\n');
  const { id: lease } = await cluster.client.grantLease(600);
  await cluster.client.put(Uint8Array.of(0x21, 0xff), '', { lease });
  assert.match(await ok(['lease', 'status', lease]), /left\n"!\\udcff"\n$/);
  await cluster.client.put('screen', '\x1b[2J');
  assert.equal(await ok(['get', 'screen']), '\x1b[2J');
  const command = `${root}/bin/quorate get --prefix '~'; ${root}/bin/quorate get screen`;
  const terminal = spawnSync('script', ['--quiet', '--command', command, '/dev/null'], {
    env: { ...process.env, ...cluster.env },
  });
  assert.equal(String(terminal.stdout), '"~\\xfe"\t"a\\u200bb"\r\n"~\\xff"\t"a\\u200bb"\r\n"\\u001b[2J"\r\n');
});

test('the bash script completes a subcommand', () => {
  const script =
    'source <(quorate completion bash); COMP_WORDS=(quorate lease k); COMP_CWORD=2; _quorate; echo $COMPREPLY';
  const env = { ...process.env, PATH: `${root}/bin:${process.env['PATH']}` };
  assert.equal(spawnSync('bash', ['-c', script], { env, encoding: 'utf8' }).stdout, 'keep-alive\n');
});

test('the zsh script loads in a shell that has not run compinit', async () => {
  await using directory = await temporaryDirectory();
  const env = { ...process.env, ZDOTDIR: directory.path, PATH: `${root}/bin:${process.env['PATH']}` };
  const script = 'source <(quorate completion zsh); echo $_comps[quorate]';
  const { stdout, stderr } = spawnSync('zsh', ['-fc', script], { env, encoding: 'utf8' });
  assert.equal(stdout + stderr, '_quorate\n');
});

// This test enables authentication, so only tests that need it follow.
test('a user exports and imports within its permissions', async () => {
  await using directory = await temporaryDirectory();
  for (const line of [
    'user add root:secret',
    'user add app:secret',
    'role add app',
    'role grant-permission app readwrite app/ --prefix',
    'role grant-permission app read config/ --prefix',
    'user grant-role app app',
    'auth enable',
  ])
    await ok(line.split(' '));
  const file = `${directory.path}/keys.jsonl`;
  await writeFile(file, linesFor('app/', 2));
  await ok(['import', file, '--user=app:secret']);
  assert.match(await ok(['export', 'app/', '--user=app:secret']), /"app\/1001"/);
  const readOnly = (value: string) => `${linesFor('app/more/', 200)}{"key":"config/color","value":"${value}"}`;
  await assertRefused(['--user=app:secret', '--overwrite'], readOnly('red'), /key 'config\/color' \(line 201\)/);
  assert.equal(
    await ok(['import', '-', '--user=app:secret'], readOnly('green')),
    '200 created, 0 overwritten, 1 unchanged\n',
  );
  const { code, stderr } = await cluster.run(['import', file, '--to-prefix=other/', '--user=app:secret']);
  assert.equal(code, 1);
  assert.match(
    stderr,
    /^stopped at key 'other\/app\/1000' \(line 1\) after writing 0 keys\nquorate: .*(?:permission|may not)/,
  );
});

test('a dry run lists all changes, and fails for a writer without a permission, but not for a reader', async () => {
  for (const line of [
    'role add ci',
    'role grant-permission ci read config/ --prefix',
    'user add ci:secret',
    'user grant-role ci ci',
  ])
    await ok([...line.split(' '), '--user=root:secret']);
  const importAs = (user: string, ...flags: string[]) =>
    cluster.run(['import', '-', `--user=${user}:secret`, ...flags], linesFor('config/new/', 200));
  const [reader, writer] = [await importAs('ci', '--dry-run'), await importAs('app', '--dry-run')];
  for (const { stdout } of [reader, writer]) assert.equal(stdout.match(/^created\t/gm)?.length, 200);
  assert.deepEqual([reader.code, writer.code], [0, 1]);
  assert.match(reader.stderr, /warning: .*this user is read-only/);
  assert.equal(writer.stderr.match(/lacks write permission/g)?.length, 20);
  assert.match((await importAs('ci')).stderr, /after writing 0 keys\nquorate: .*lacks write permission.*\n$/);
});
