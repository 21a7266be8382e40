// @test {"releaseOnly": true}

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, open, readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { text } from 'node:stream/consumers';
import { after, before, describe, test } from 'node:test';
import { freePorts } from '../harness/free-ports.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { UpCluster } from './testing/cluster.ts';
import { run, start } from './testing/program.ts';

describe('quorate with a cluster', () => {
  let cluster: UpCluster;
  before(async () => {
    cluster = await UpCluster.start();
  });
  after(() => cluster[Symbol.asyncDispose]());

  const ok = async (args: readonly string[], input?: string): Promise<string> => {
    const { code, stdout, stderr } = await cluster.run(args, input);
    assert.equal(code, 0, `quorate ${args.join(' ')}: ${stderr}`);
    return stdout;
  };
  const refused = async (args: readonly string[]): Promise<string> => {
    const { code, stderr } = await cluster.run(args);
    assert.equal(code, 1);
    assert.match(stderr, /^quorate: .*\n$/);
    return stderr;
  };

  test('put, get and del', async () => {
    assert.match(await ok(['put', 'kv/a', 'one']), /^revision \d+\n$/);
    assert.equal(await ok(['get', 'kv/a']), 'one');
    await ok(['put', 'kv/b'], 'from\nstandard input');
    const first = `--endpoints=${cluster.endpoints[0]}`;
    // The member may lag until it has served a linearizable read.
    for (const consistency of [[], ['--serializable']])
      assert.equal(await ok(['get', 'kv/b', first, ...consistency]), 'from\nstandard input');
    assert.equal(await ok(['get', 'kv/', '--prefix', '--keys-only']), 'kv/a\nkv/b\n');
    assert.equal(await ok(['get', 'kv/', '--prefix', '--limit', '1']), 'kv/a\tone\n');
    assert.equal(await ok(['get', 'kv/', '--prefix', '--count']), '2\n');
    const item = JSON.parse(await ok(['get', 'kv/a', '--json']));
    assert.deepEqual([item.key, item.value, item.version], ['kv/a', 'one', 1]);
    assert.match(await ok(['put', 'kv/a', 'two', '--prev', '--if-revision', String(item.mod_revision)]), /was one\n$/);
    assert.equal(await ok(['get', 'kv/a', '--revision', String(item.mod_revision)]), 'one');
    assert.match(
      await refused(['put', 'kv/a', 'three', '--if-absent']),
      /the condition is not met: the key is at revision \d+/,
    );
    assert.match(await refused(['get', 'kv/nothing']), /key 'kv\/nothing' not found/);
    assert.match(await ok(['del', 'kv/', '--prefix']), /^deleted 2 at revision \d+\n$/);
    assert.match(await ok(['del', 'kv/a']), /^deleted 0 /);
    assert.match((await cluster.run(['del', '', '--prefix'])).stderr, /use --all for all keys\n$/);
  });

  test('watch prints changes across several members', async () => {
    const { revision } = await cluster.client.put('watched/a', '1');
    await using program = start(['watch', 'watched/', '--prefix', `--start-revision=${revision}`], {
      env: cluster.env,
    });
    await program.printed(`${revision}\tput\twatched/a\t1\n`);
    await ok(['del', 'watched/a']);
    await program.printed(/\d+\tdelete\twatched\/a\n/);
    program.child.kill('SIGINT');
    assert.equal((await program.ended).code, 0);
  });

  test('a key or value with newlines stays on one output line', async () => {
    const value = 'name: web\nport: 80\n9\tdelete\tlines/b\n';
    const { revision } = await cluster.client.put('lines/a', value);
    await cluster.client.put('lines/tab\tand\nend', 'plain');
    const shown = JSON.stringify(value);
    const lines = [`lines/a\t${shown}`, `${JSON.stringify('lines/tab\tand\nend')}\tplain`];
    assert.equal(await ok(['get', 'lines/', '--prefix']), `${lines.join('\n')}\n`);
    assert.equal(await ok(['get', 'lines/a']), value, 'one value is printed as it is');
    const changes = await ok(['watch', 'lines/', '--prefix', `--start-revision=${revision}`, '--count=2']);
    assert.deepEqual(changes.split('\n'), [...lines.map((line, index) => `${revision + index}\tput\t${line}`), '']);
    const read = JSON.stringify({ then: [{ get: { key: 'lines/', prefix: true } }] });
    assert.equal((await ok(['txn'], read)).split('\n').slice(1).join('\n'), `${lines.join('\n')}\n`);
    assert.equal((await ok(['del', 'lines/', '--prefix', '--prev'])).split('\n').length, 4);
  });

  test('txn reads JSON and prints the branch that ran', async () => {
    const txn = JSON.stringify({
      if: [{ key: 'txn/leader', version: 0 }],
      then: [{ put: { key: 'txn/leader', value: 'me' } }],
      else: [{ get: { key: 'txn/leader' } }],
    });
    assert.match(await ok(['txn'], txn), /^then, revision \d+\nput at revision \d+\n$/);
    assert.match(await ok(['txn'], txn), /^else, revision \d+\ntxn\/leader\tme\n$/);
    assert.equal(JSON.parse(await ok(['txn', '--json'], txn)).succeeded, false);
    const { code, stderr } = await cluster.run(['txn'], '{"if": ');
    assert.equal(code, 1);
    assert.match(stderr, /^quorate: the transaction is not JSON: .*\n$/);
  });

  test('lease revoke deletes the attached keys', async () => {
    const id = (await ok(['lease', 'grant', '60'])).trim();
    await ok(['put', 'leased', 'x', '--lease', id]);
    assert.match(await ok(['lease', 'status', id]), /of 60 s left\nleased\n$/);
    assert.match(await ok(['lease', 'keep-alive', id, '--once']), /^renewed for 60 s\n$/);
    assert.match(await ok(['lease', 'list']), new RegExp(id));
    await ok(['lease', 'revoke', id]);
    assert.match(await refused(['get', 'leased']), /key 'leased' not found/);
    assert.match(await refused(['lease', 'revoke', id]), /lease/);
  });

  test('put --ttl attaches the key to a new lease', async () => {
    await ok(['put', 'expiring', 'x', '--ttl', '600']);
    const { lease } = (await cluster.client.get('expiring'))!;
    assert.match(await ok(['lease', 'status', lease!]), /of 600 s left\nexpiring\n$/);
    const { stderr } = await cluster.run(['put', 'expiring', 'x', '--ttl', '5', '--lease', lease!]);
    assert.match(stderr, /'--ttl <SECONDS>' cannot be used with option '--lease <ID>'/);
    await ok(['lease', 'revoke', lease!]);
  });

  test('lease keep-alive renews until it is stopped', async () => {
    const id = (await ok(['lease', 'grant', '15'])).trim();
    await using program = start(['lease', 'keep-alive', id], { env: cluster.env });
    await program.printed(/(renewed for \d+ s\n){2}/);
    program.child.kill('SIGINT');
    assert.equal((await program.ended).code, 0);
    await ok(['lease', 'status', id]);
  });

  test('compact discards history, and reads of it fail', async () => {
    await ok(['put', 'compacted', '1']);
    const { revision } = JSON.parse(await ok(['put', 'compacted', '2', '--json']));
    assert.equal(await ok(['compact', String(revision)]), `history now starts at revision ${revision}\n`);
    assert.match(await refused(['get', 'compacted', '--revision', String(revision - 1)]), /compacted/);
    assert.match(await refused(['watch', 'compacted', '--start-revision', '1']), /compacted/);
  });

  test('status, member list, transfer-leader and version', async () => {
    // A busy machine may cause an election, during which members are unhealthy and a transfer fails.
    const table = await until('three healthy members', async () => {
      const { code, stdout } = await cluster.run(['status', `--endpoints=${cluster.endpoints[0]}`]);
      return code === 0 ? stdout : null;
    });
    assert.match(table, /^MEMBER +ENDPOINT +ROLE +TERM +COMMIT +APPLIED +LAG +DB SIZE +HEALTHY\n/);
    assert.equal(table.match(/ yes\n/g)?.length, 3);
    assert.match(table, / yes\n$/);
    const { stdout: verbose } = await cluster.run(['status', '--verbose']);
    assert.match(verbose, /\n\ncluster [0-9a-f]{16}: m1, m2, m3\nversion [\d.]+: m1, m2, m3\n$/);
    await until('a follower that leads when it is told to', async () => {
      const { stdout } = await cluster.run(['status', '--json']);
      const views = JSON.parse(stdout) as { status: { name: string; role: string } | null }[];
      const follower = views.find(({ status }) => status?.role === 'Follower')?.status?.name;
      if (follower === undefined) return null;
      const { stdout: response } = await cluster.run(['transfer-leader', follower]);
      return new RegExp(`^${follower} \\(\\d\\) is the leader\n$`).test(response) ? true : null;
    });
    assert.match(await ok(['member', 'list']), /1 +m1 +Voter .*\n *2 +m2 +Voter .*\n *3 +m3 +Voter/);
    assert.match(await refused(['transfer-leader', 'nobody']), /member 'nobody' not found; the members are 1 \(m1\)/);
    assert.match(await ok(['health', `--endpoints=${cluster.endpoints[1]}`]), /^m2 lives \((Leader|Follower)\)\n$/);
    assert.match(await refused(['health', '--endpoints=http://127.0.0.1:1', '--timeout=1s']), /no member answered/);
    const gone = `http://127.0.0.1:${await freePorts(1)}`;
    const half = await cluster.run(['health', `--endpoints=${cluster.endpoints[0]},${gone}`]);
    assert.equal(half.code, 1);
    assert.match(half.stdout, /^m1 lives \(\w+\)\n$/);
    assert.equal(half.stderr, `quorate: not every member answered: ${gone}: connection refused\n`);
    assert.match(await ok(['version']), /^quorate \d+\.\d+\.\d+ .*\nmember +\d+\.\d+\.\d+\n$/);
  });

  test('saves, verifies and restores a snapshot, and up runs the new cluster', async () => {
    await using directory = await temporaryDirectory();
    await ok(['put', 'kept', 'safe']);
    const file = `${directory.path}/backup`;
    const saved = await cluster.run(['snapshot', 'save', file]);
    assert.match(saved.stderr, /^saved .* to .*backup\n$/);
    assert.equal((await stat(file)).mode & 0o777, 0o600);
    assert.match(await refused(['snapshot', 'save', file]), /already exists/);
    const { revision, cluster_id } = JSON.parse(await ok(['snapshot', 'status', file, '--json']));
    const piped = `${directory.path}/piped`;
    const output = await open(piped, 'w');
    const args = ['snapshot', 'save', '-', `--endpoints=${cluster.endpoints.join(',')}`];
    const printing = spawn(process.execPath, ['cli/main.ts', ...args], { stdio: ['ignore', output.fd, 'inherit'] });
    assert.deepEqual((await once(printing, 'exit'))[0], 0);
    await output.close();
    const again = JSON.parse(
      (await run(['snapshot', 'status', '-', '--json'], { input: await readFile(piped) })).stdout,
    );
    assert.equal(again.revision, revision);
    const port = await freePorts(2);
    const restoring = ['snapshot', 'restore', '-', `--data-dir=${directory.path}/new`, '--members=1', `--port=${port}`];
    const { stdout, stderr } = await run([...restoring, '--json'], { input: await readFile(file) });
    const restored = JSON.parse(stdout || `"${stderr}"`);
    assert.deepEqual(await readdir(`${directory.path}/new`), ['cluster.json', 'm1']);
    assert.equal((await stat(`${directory.path}/new`)).mode & 0o777, 0o700);
    assert.notEqual(restored.cluster_id, cluster_id);
    await using program = start(['up', `--data-dir=${directory.path}/new`]);
    await program.printed('The cluster is ready');
    const endpoint = `--endpoints=http://127.0.0.1:${port}`;
    assert.equal(await ok(['get', 'kept', endpoint]), 'safe');
    assert.ok(JSON.parse(await ok(['put', 'after', '1', '--json', endpoint])).revision > revision);
  });
});

test('up rejects an interrupted restore of an earlier version', async () => {
  await using directory = await temporaryDirectory();
  await mkdir(`${directory.path}/m1`);
  await writeFile(`${directory.path}/m1/identity`, '');
  const { code, stderr } = await run(['up', `--data-dir=${directory.path}`]);
  assert.equal(code, 1);
  assert.match(
    stderr,
    /^quorate: .* has members and no cluster\.json, as a restore leaves it that was broken off: .*\n$/,
  );
});

test('an invalid snapshot produces an error with a remedy', async () => {
  await using directory = await temporaryDirectory();
  const file = `${directory.path}/cut`;
  await writeFile(file, '');
  const { code, stderr } = await run(['snapshot', 'status', file]);
  assert.equal(code, 1);
  assert.match(
    stderr,
    /^quorate: .*\/cut is not a complete snapshot: it ends before .*\. Copy the file again, or save a new snapshot\n$/,
  );
});

test('usage errors get one line and exit code 2', async () => {
  // In a checkout, `up` would find the cluster of an earlier `npm start`.
  await using directory = await temporaryDirectory();
  for (const [args, message] of [
    [['get'], /the key is missing/],
    [['put', 'a', 'b', '--if-revision', 'x'], /argument 'x' is invalid\. It must be a whole number/],
    [['get', 'a', '--endpoints', 'localhost'], /'localhost' is not a URL such as http:/],
    [['gte', 'a'], /unknown command 'gte'/],
    [['get', 'a', '--prefx'], /unknown option '--prefx'\n\(Did you mean --prefix\?\)\n\(use --help for usage\)/],
    [['put', 'a', 'caf\ufffd'], /'caf\ufffd' is not valid UTF-8: pass binary values on standard input/],
    [['up', '--members', '9'], /must be from 1 to 7/],
    [['status', '--cert', 'x'], /--cert and --key must be used together/],
    [['up', '--data-dir=~/x'], /begins with '~'/],
  ] as [string[], RegExp][]) {
    const { code, stdout, stderr } = await run(args, { cwd: directory.path });
    assert.deepEqual([code, stdout], [2, ''], args.join(' '));
    assert.match(stderr, /^quorate: .*\n(\(.*\)\n)*$/);
    assert.match(stderr, message);
  }
});

test('rejects a transaction that is not UTF-8, and ignores an empty variable', async () => {
  const env = { QUORATE_TOKEN_FILE: '', QUORATE_ENDPOINTS: `http://127.0.0.1:${await freePorts(1)}` };
  const latin1 = Buffer.from('{"then":[{"put":{"key":"m\u00fcnchen","value":"1"}}]}', 'latin1');
  const mangled = await run(['txn'], { env, input: latin1 });
  assert.deepEqual([mangled.code, mangled.stderr], [1, 'quorate: standard input is not UTF-8: convert it to UTF-8\n']);
  const { stderr } = await run(['txn', '--timeout=1s'], { env, input: '\ufeff{"then":[]}' });
  assert.match(stderr, /^quorate: no member answered/);
});

test('reports unwritable output in one line', async () => {
  const full = await open('/dev/full', 'w');
  const child = spawn(process.execPath, ['cli/main.ts', '--version'], { stdio: ['ignore', full.fd, 'pipe'] });
  const [stderr, [code]] = await Promise.all([text(child.stderr!), once(child, 'exit')]);
  await full.close();
  assert.equal(code, 1);
  assert.match(stderr, /^quorate: cannot write to standard output: ENOSPC: .*\n$/);
});

test('prints the help and the version', async () => {
  const { stdout } = await run(['get', '--help']);
  assert.deepEqual(await run(['help', 'get']), { code: 0, stdout, stderr: '' });
  assert.match((await run(['--version'])).stdout, /^\d+\.\d+\.\d+\n$/);
});

test('without a cluster, version prints its own version and the connection error', async () => {
  const port = await freePorts(1);
  const { code, stdout } = await run(['version', '--endpoints', `http://127.0.0.1:${port}`, '--timeout', '2s']);
  assert.equal(code, 0);
  assert.match(stdout, /^quorate \d+\.\d+\.\d+ .*\nmember +unknown: no member answered: .*: connection refused\n$/);
});

test('member add distinguishes an unreachable new member from an unreachable cluster', async () => {
  const newMember = `http://127.0.0.1:${await freePorts(1)}`;
  const { code, stderr } = await run(['member', 'add', newMember, '--timeout', '2s']);
  assert.equal(code, 1);
  assert.match(stderr, /^quorate: the new member does not respond; .*: connection refused\n$/);
});

test('without a cluster, a command fails within its timeout', async () => {
  const port = await freePorts(1);
  const { code, stderr } = await run(['get', 'a', '--endpoints', `http://127.0.0.1:${port}`, '--timeout', '2s']);
  assert.equal(code, 1);
  assert.match(
    stderr,
    /^quorate: no member answered: http:\/\/127\.0\.0\.1:\d+: connection refused; is the cluster running\? .*\n$/,
  );
});
