// @test {"needs": ["python"]}

/** Tests the Python package `aetcd` with three real members: its scenarios are in `python/scenarios.py`. */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { LocalCluster } from '../harness/local-cluster.ts';
import { createTestDirectory } from '../harness/temporary-directory.ts';

const SOURCE = fileURLToPath(new URL('python', import.meta.url));

test('keys, leases, locks, watches, members, a snapshot, and the loss of the leader', async (t) => {
  const directory = createTestDirectory(t);
  const python = join(directory, 'bin/python');
  await promisify(execFile)('python3', ['-m', 'venv', directory]);
  const requirements = join(SOURCE, 'requirements.txt');
  await promisify(execFile)(python, ['-m', 'pip', 'install', '--quiet', '--requirement', requirements]);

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
