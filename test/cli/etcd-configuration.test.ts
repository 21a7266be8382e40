/** Starting Quorate with etcd's data directory, flags or environment variables. */
import assert from 'node:assert/strict';
import { mkdir, readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { createClient } from '../../client/client.ts';
import { freePorts } from '../harness/free-ports.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { run, start } from './testing/program.ts';

async function addEtcdData(directory: string): Promise<void> {
  await mkdir(join(directory, 'member/snap'), { recursive: true });
  await writeFile(join(directory, 'member/snap/db'), '');
}

function memberArguments(directory: string, port: number): string[] {
  const addresses = [`--listen-client=127.0.0.1:${port}`, `--listen-peer=127.0.0.1:${port + 1}`];
  return ['node', '--name=m1', '--bootstrap-expect=1', `--data-dir=${directory}`, ...addresses];
}

test("etcd's data directory is rejected and left untouched", async () => {
  await using directory = await temporaryDirectory();
  await addEtcdData(directory.path);
  const port = await freePorts(2);
  for (const args of [
    memberArguments(directory.path, port),
    memberArguments(join(directory.path, 'member'), port),
    ['up', '--members=1', `--port=${port}`, `--data-dir=${directory.path}`],
  ]) {
    await using program = start(args);
    const { code, stderr } = await program.ended;
    assert.equal(code, 1);
    assert.match(stderr, /^quorate: .* holds etcd's data .*"quorate etcd --data-dir .*quorate snapshot restore.*\n$/);
  }
  assert.deepEqual((await readdir(directory.path, { recursive: true })).sort(), [
    'member',
    'member/snap',
    'member/snap/db',
  ]);
});

test("an existing member starts next to etcd's data, and warns about ETCD_* variables", async () => {
  await using directory = await temporaryDirectory();
  const port = await freePorts(2);
  const client = createClient({ endpoints: [`http://127.0.0.1:${port}`], timeoutMs: 60_000 });
  {
    await using _first = start(memberArguments(directory.path, port));
    await client.put('a', '1');
  }
  await addEtcdData(directory.path);
  const env = { ETCD_CLIENT_CERT_AUTH: 'true', ETCD_NAME: 'other', ETCD_SERVICE_PORT: '2379', ETCD_KEY_FILE: '' };
  await using member = start(memberArguments(directory.path, port), { env });
  assert.equal((await client.get('a'))?.value, '1');
  member.child.kill('SIGTERM');
  const warnings = (await member.ended).stderr
    .split('\n')
    .filter((line) => line.includes('etcd_variable_ignored'))
    .map((line) => JSON.parse(line) as { variable: string; advice: string });
  assert.deepEqual(
    warnings.map(({ variable, advice }) => [variable, advice]),
    [
      ['ETCD_CLIENT_CERT_AUTH', 'use --client-tls-require-client-cert'],
      ['ETCD_NAME', 'use QUORATE_NAME'],
    ],
  );
});

test("etcd's flags get their replacement instead of a similar name", async () => {
  const { code, stderr } = await run(['node', '--max-txn-ops=1024']);
  assert.equal(code, 2);
  assert.match(stderr, /^quorate: --max-txn-ops is an etcd flag: use --max-txn-operations\n/);
});
