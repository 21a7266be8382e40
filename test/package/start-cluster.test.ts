// @test {"runsAlone": true, "releaseOnly": true}
// `npm pack` rewrites the package.json that other tests load and copy.

/** Runs `quorate/testing` and the examples of its guide from the installed package. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { pack, packClient } from '../../tools/package/pack.ts';
import { OLDEST_NODE, Project } from './installed.ts';

const root = path.join(import.meta.dirname, '../..');
const guide = readFileSync(path.join(root, 'docs/guides/test-your-application.md'), 'utf8');
const [nodeExample, jestExample, shellExample] = [...guide.matchAll(/```\w+\n(.*?)```/gs)].map(([, code]) => code);

/** Tests for Jest and Vitest, in which `mocks` is the runner's mocking API. */
const RUNNER_TESTS = `
  test('the client names a refused connection, and fails over', async () => {
    const { members, endpoints, stop } = await startCluster({ members: 3 });
    await members[0].kill();
    await expect(createClient({ endpoints: [endpoints[0]], timeoutMs: 2000 }).get('a')).rejects.toThrow('connection refused');
    await createClient({ endpoints, timeoutMs: 60000 }).put('a', '1');
    await createClient({ endpoints, timeoutMs: 60000 }).put('a', '2', { idempotencyKey: null });
    await stop();
  });
  test('fake timers and a mocked fetch do not affect the cluster', async () => {
    mocks.useFakeTimers();
    mocks.spyOn(globalThis, 'fetch').mockRejectedValue(new Error('mocked'));
    const cluster = await startCluster();
    expect(await cluster.leader()).toBe(cluster.members[0]);
    await cluster[Symbol.asyncDispose]();
  });`;

describe('quorate/testing in the npm package', {
  skip: process.platform !== 'linux' && 'platform: npm has no Node of another version here',
  timeout: 30 * 60_000,
}, () => {
  let project: Project;
  const runOnOldestNode = (...args: string[]): Promise<string> =>
    // With this variable, a nested node:test would report to this run in a binary format.
    project.run(project.path('node_modules/oldest-node/bin/node'), args, { NODE_TEST_CONTEXT: '' });

  before(async () => {
    project = await Project.create();
    const node = `oldest-node@npm:node-linux-${process.arch}@${OLDEST_NODE}`;
    await project.install(
      pack(root, project.directory),
      packClient(project.directory),
      node,
      'jest@30.5.2',
      'vitest@5.1.2',
    );
  });

  after(() => project?.[Symbol.asyncDispose]());

  test(`under node:test on Node ${OLDEST_NODE}`, async () => {
    await project.write('node.mjs', nodeExample!);
    assert.match(await runOnOldestNode('--test-reporter=tap', 'node.mjs'), /^# pass 1$/m);
  });

  test(`under Jest on Node ${OLDEST_NODE}, as CommonJS`, async () => {
    await project.write('jest.test.js', `${jestExample} const mocks = jest; ${RUNNER_TESTS}`);
    const report = await runOnOldestNode(
      'node_modules/.bin/jest',
      '--json',
      '--testTimeout=180000',
      '--cacheDirectory=cache',
      'jest.test.js',
    );
    assert.equal(JSON.parse(report).numPassedTests, 3);
  });

  test('under Vitest, with require() and import', async () => {
    const imports = "import { createClient } from 'quorate-client'; import { startCluster } from 'quorate/testing';";
    await project.write('vitest-require.test.js', jestExample!);
    await project.write('vitest-import.test.js', `${imports} const mocks = vi; ${RUNNER_TESTS}`);
    const args = ['node_modules/.bin/vitest', 'run', '--globals', '--testTimeout=180000', 'vitest-'];
    assert.match(await project.run(process.execPath, args, { NO_COLOR: '1' }), /Tests +3 passed/);
  });

  test('ten clusters start at once, and each has its own data', async () => {
    const program = `
      const { createClient } = require('quorate/client');
      const { startCluster } = require('quorate/testing');
      const write = ({ endpoints }) => createClient({ endpoints, timeoutMs: 60000 }).put('a', '1');
      for (let n = 0; n < 10; n++) startCluster().then(write).then(({ revision }) => console.log(String(revision)));`;
    assert.equal(await runOnOldestNode('--eval', program), '2\n'.repeat(10));
  });

  test("the guide's CI script runs", async () => {
    const PATH = `${project.path('node_modules/.bin')}:${process.env['PATH']}`;
    assert.equal(await project.run('sh', ['-c', shellExample!], { PATH }), 'revision 2\n');
  });

  test("the types compile without Node's types, as ESM and as CommonJS", async () => {
    const program = `
      import { startCluster, type TestMember } from 'quorate/testing';
      export async function findLeader(): Promise<TestMember> {
        await using cluster = await startCluster({ members: 3 });
        return await cluster.leader();
      }
      // @ts-expect-error: this compiles only if the declarations were not found.
      void startCluster({ members: 'three' });`;
    const files = ['types.mts', 'types.cts'];
    for (const file of files) await project.write(file, program);
    for (const module of ['nodenext', 'node16']) await project.compile(files, { module, types: [] });
  });
});
