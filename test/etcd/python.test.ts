// @test {"needs": ["python"], "releaseOnly": true}

/** Tests etcd's Python clients with real members. Their scenarios are in `python/`. */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { LocalCluster } from '../harness/local-cluster.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';

const SOURCE = fileURLToPath(new URL('python', import.meta.url));

const directory = await temporaryDirectory();
after(() => directory[Symbol.asyncDispose]());
const python = join(directory.path, 'bin/python');

before(async () => {
  await promisify(execFile)('python3', ['-m', 'venv', directory.path]);
  const requirements = join(SOURCE, 'requirements.txt');
  await promisify(execFile)(python, ['-m', 'pip', 'install', '--quiet', '--no-compile', '--requirement', requirements]);
});

for (const client of ['etcd3gw', 'etcd3-py']) {
  test(`${client}: a watch receives every event of four concurrent writers`, async (t) => {
    const cluster = await LocalCluster.form(1);
    t.after(() => cluster.remove());
    const { port } = await cluster.leader();
    await promisify(execFile)(python, [join(SOURCE, 'gateway_watch.py'), client, String(port)], { timeout: 300_000 });
  });
}

test('aetcd: keys, leases, locks, watches, members, a snapshot, and the loss of the leader', async (t) => {
  const cluster = await LocalCluster.form(3);
  t.after(() => cluster.remove());
  const leader = await cluster.leader();
  const endpoints = [leader, ...cluster.members.filter((member) => member !== leader)];
  const child = spawn(
    python,
    [join(SOURCE, 'scenarios.py'), endpoints.map(({ port }) => `127.0.0.1:${port}`).join(',')],
    { stdio: ['ignore', 'pipe', 'inherit'] },
  );
  t.after(() => child.kill('SIGKILL'));
  const closed = new Promise<number | null>((resolve) => child.once('close', resolve));
  const lines: string[] = [];
  for await (const line of createInterface({ input: child.stdout })) {
    lines.push(line);
    if (line === 'strike') leader.process.kill('SIGKILL');
  }
  assert.equal(await closed, 0);
  assert.deepEqual(lines, ['strike', 'passed']);
});
