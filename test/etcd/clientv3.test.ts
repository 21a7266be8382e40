/** Tests etcd's Go client against three real members. Some scenarios kill the leader. */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { LocalCluster } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';

const SOURCE = fileURLToPath(new URL('clientv3', import.meta.url));

let directory: string;
let program: string;
let cluster: LocalCluster;

before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'quorate-clientv3-'));
  program = join(directory, 'clientv3');
  await promisify(execFile)('go', ['build', '-o', program, '.'], { cwd: SOURCE });
  cluster = await LocalCluster.form(3);
});

after(async () => {
  await cluster.remove();
  await rm(directory, { recursive: true, force: true });
});

/**
 * Runs a scenario, which may wait for `strike`. Rejects if the scenario fails.
 * @returns the scenario's output
 */
async function run(scenario: string, strike: () => void | Promise<void> = unexpected): Promise<string[]> {
  const child = spawn(program, [scenario, cluster.members.map(({ url }) => url).join(',')], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const closed = new Promise<number | null>((resolve) => child.once('close', resolve));
  const lines: string[] = [];
  try {
    for await (const line of createInterface({ input: child.stdout })) {
      lines.push(line);
      if (line !== 'strike') continue;
      await strike();
      child.stdin.write('struck\n');
    }
    assert.equal(await closed, 0, `clientv3 ${scenario} failed`);
    return lines;
  } finally {
    child.kill('SIGKILL');
  }
}

async function runThroughKill(scenario: string): Promise<void> {
  await cluster.settled();
  const leader = await cluster.leader();
  const lines = await run(scenario, () => void leader.process.kill('SIGKILL'));
  assert.deepEqual(lines, ['strike', 'passed']);
  cluster.restart(leader);
  await cluster.settled();
}

function unexpected(): never {
  throw new Error('this scenario kills no one');
}

for (const scenario of ['keys', 'services', 'members', 'snapshot', 'passwords']) {
  test(scenario, async () => {
    assert.deepEqual(await run(scenario), ['passed']);
  });
}

for (const scenario of ['leases', 'watch', 'mutex', 'election']) {
  test(`${scenario}, while the leader is killed`, () => runThroughKill(scenario));
}

test('no call fails during a rolling restart', async () => {
  await cluster.settled();
  const members = [...cluster.members];
  await run('restarts', async () => {
    const member = members.shift()!;
    const exited = once(member.process, 'exit');
    member.process.kill('SIGTERM');
    assert.deepEqual(await exited, [0, null]);
    cluster.restart(member);
    await until('it to take part', async () => {
      const status = await cluster.statusOf(member);
      return status?.state === 'Member' && status.leader !== 0 ? true : null;
    });
  });
});
