// @test {"suite": "core", "needs": []}

/** Runs the README's local tour without a shell, and checks its Kubernetes quick start against the tested tutorial. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { UpCluster } from '../cli/testing/cluster.ts';
import { run } from '../cli/testing/program.ts';
import { assertPrints, linesOf, root } from './console-lines.ts';

const read = (file: string): string => readFileSync(path.join(root, file), 'utf8');

test('the local tour works', async () => {
  await using cluster = await UpCluster.start();
  const firstPort = Number(new URL(cluster.endpoints[0]!).port);
  const lines = linesOf('README.md', 'Try it locally');
  assert.ok(lines.length >= 5);
  for (const line of lines) {
    const command = line.text.replace(
      /127\.0\.0\.1:(\d+)/,
      (_, port) => `127.0.0.1:${firstPort + Number(port) - 2379}`,
    );
    const [npx, program, ...args] = command.split(' ');
    assert.deepEqual([npx, program], ['npx', 'quorate']);
    const { code, stdout, stderr } = await run([...args, '--timeout=60s'], { env: cluster.env });
    assert.equal(code, 0, `${line.text}\n${stderr}`);
    assertPrints(line, stdout);
  }
  assert.equal(await (await fetch(`${cluster.endpoints[0]}/v1/kv/greeting`)).text(), 'hello');
  assert.equal((await fetch(`${cluster.endpoints[0]}/ui`)).status, 200);
});

test('the Kubernetes quick start is an excerpt of the tutorial that test/e2e/tour.test.ts runs', () => {
  const quickStart = linesOf('README.md', 'Run it on Kubernetes');
  const tutorial = linesOf('docs/getting-started/kubernetes.md');
  let next = 0;
  for (const line of quickStart) {
    const index = tutorial.findIndex(({ text }, at) => at >= next && text === line.text);
    assert.deepEqual(tutorial[index], line);
    next = index + 1;
  }
  assert.ok(read('README.md').includes(`\`\`\`yaml\n${read('examples/kubernetes/minimal.yaml')}\`\`\``));
});
