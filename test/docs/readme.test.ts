// @test {"needs": []}

/** Runs the README's local tour and application, and checks its Kubernetes quick start against the tested tutorial. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import { UpCluster } from '../cli/testing/cluster.ts';
import { run } from '../cli/testing/program.ts';
import { endProcess } from '../harness/end-process.ts';
import { linesOf, root } from './console-lines.ts';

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
    assert.deepEqual(stdout.trimEnd().split('\n'), line.shown, line.text);
  }
  assert.equal(await (await fetch(`${cluster.endpoints[0]}/v1/kv/greeting`)).text(), 'hello');
  assert.equal((await fetch(`${cluster.endpoints[0]}/ui`)).status, 200);
});

test('the application prints a value and its changes', async (t) => {
  await using cluster = await UpCluster.start();
  const [, example] = /```ts\n(.*?)```/s.exec(read('README.md'))!;
  const source = example!
    .replace('quorate-client/node', './client/node/index.ts')
    .replace('quorate-client', './client/index.ts')
    .replace(/\['http.*?\]/, JSON.stringify(cluster.endpoints));
  const application = spawn(process.execPath, ['--input-type=module-typescript', '--eval', source], {
    cwd: root,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  t.after(() => endProcess(application));
  const lines = createInterface(application.stdout)[Symbol.asyncIterator]();
  assert.equal((await lines.next()).value, '{ enabled: true }');
  const put = ['put', 'flags/checkout', '{"enabled":false}', '--timeout=60s'];
  assert.equal((await run(put, { env: cluster.env })).code, 0);
  assert.equal((await lines.next()).value, "Map(1) { 'checkout' => { enabled: false } }");
});

test("the client's install commands are those of its own README", () => {
  const commands = read('README.md').match(/npm [^`]*\/tmp\/packages[^`]*/g)!;
  assert.equal(commands.length, 2);
  for (const command of commands) assert.ok(read('client/README.md').includes(command), command);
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
