import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { until } from '../harness/until.ts';
import { UpCluster } from './testing/cluster.ts';
import { type Finished, Program } from './testing/program.ts';

describe('the examples', () => {
  let cluster: UpCluster;
  before(async () => {
    cluster = await UpCluster.start();
  });
  after(() => cluster[Symbol.asyncDispose]());

  const example = (name: string, ...args: string[]): Program =>
    new Program(fileURLToPath(new URL(`../../examples/${name}.ts`, import.meta.url)), args, { env: cluster.env });
  const outputOf = ({ code, stdout, stderr }: Finished): string => {
    assert.equal(code, 0, stderr);
    return stdout;
  };

  test('three generals agree on one time, and so do three later ones', async () => {
    const runs = await Promise.all([example('three-generals').ended, example('three-generals').ended]);
    const times = runs.flatMap((run) => [...outputOf(run).matchAll(/ attacks at (\w+)/g)].map(([, time]) => time));
    assert.equal(times.length, 6);
    assert.equal(new Set(times).size, 1);
  });

  test('a counter incremented by three processes loses no update', async () => {
    const runs = await Promise.all([1, 2, 3].map(() => example('counter', '20').ended));
    for (const run of runs) assert.match(outputOf(run), /incremented the counter 20 times/);
    assert.equal((await cluster.client.get('counter'))?.value, '60');
  });

  test('a lock has one holder at a time, and its fencing token rejects former holders', async () => {
    const runs = await Promise.all(['Alice', 'Bob', 'Carol'].map((name) => example('lock', name).ended));
    const outputs = runs.map(outputOf);
    for (const output of outputs) assert.match(output, /fence \d+\n.*: done\n.*: refused\n$/);
    const fences = outputs.map((output) => Number(/fence (\d+)/.exec(output)![1]));
    assert.equal(new Set(fences).size, 3);
    assert.equal((await cluster.client.get('account'))?.value, '30');
  });

  test("the job queue runs a killed worker's job again", async () => {
    outputOf(await example('job-queue', 'add', 'one').ended);
    await using killed = example('job-queue', 'work');
    await killed.printed('started one\n');
    killed.child.kill('SIGKILL');
    await killed.ended;
    // This spares the test the wait for the TTL.
    for await (const { lease } of cluster.client.range({ prefix: 'queues/' }))
      if (lease !== null) await cluster.client.revokeLease(lease);
    await using worker = example('job-queue', 'work');
    await worker.printed('started one\n');
    worker.child.kill('SIGTERM');
    assert.equal(outputOf(await worker.ended), 'started one\nfinished one\n');
    assert.equal(await cluster.client.count({ prefix: 'queues/example/jobs/' }), 0);
  });

  test('the feature flags example keeps the last valid flag', async () => {
    await using program = example('feature-flags');
    await program.printed('checkout is off\n');
    await cluster.client.put('flags/checkout', '{"enabled": true, "percent": 25}');
    await cluster.client.put('flags/checkout', '{"enabled": "yes"}');
    await until(() => program.stderr.includes("'flags/checkout' does not match the schema at 'enabled'"));
    await cluster.client.put('flags/other', '{"enabled": false}');
    await program.printed(/off\n(checkout is on for 25% of users\n){2}/);
  });

  test('the configuration example sees the initial state and every change', async () => {
    await cluster.client.put('config/color', 'red');
    await using program = example('configuration');
    await program.printed('now: color=red\n');
    await cluster.client.put('config/color', 'green');
    await program.printed('now: color=green\n');
    await cluster.client.delete('config/color');
    await program.printed('now: nothing configured\n');
    await cluster.client.put('config/stop', 'yes');
    outputOf(await program.ended);
  });
});
