// @test {"releaseOnly": true}

/** Checks the Quint model of the Raft core, and that the core conforms to it. See docs/internals/testing.md. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { cp, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { TestMember } from '../../node/raft/testing/member.ts';
import { seed } from '../seed.ts';
import { type Edit, INJECTED_BUGS } from './injected-bugs.ts';
import { replay } from './replay.ts';
import { readTrace, type Trace } from './trace.ts';

const TRACES = Number(process.env['QUORATE_MODEL_TRACES'] ?? 10);
const STEPS = 150;

const scratch = await mkdtemp(join(tmpdir(), 'quorate-model-'));
after(() => rm(scratch, { recursive: true }));

let scenarios: Promise<readonly Trace[]> | undefined;
const scenarioTraces = (): Promise<readonly Trace[]> =>
  (scenarios ??= quint(import.meta.dirname, ['test', 'scenarios.qnt', '--max-samples=1'], '{test}'));

test('the directed runs keep the invariants, and the core follows them', async () => {
  const traces = await scenarioTraces();
  assert.notEqual(traces.length, 0);
  for (const trace of traces) replay(trace, TestMember);
});

test(`sampled runs keep the invariants, and the core follows them (QUORATE_SEED=${seed})`, async () => {
  const size = [`--max-samples=${TRACES}`, `--n-traces=${TRACES}`, `--max-steps=${STEPS}`];
  const traces = await quint(import.meta.dirname, ['run', 'cluster.qnt', '--invariant=safety', ...size], '{seq}');
  assert.equal(traces.length, TRACES);
  for (const trace of traces) replay(trace, TestMember);
  const members = traces.flatMap(({ states }) => [...states.at(-1)!.members.values()]);
  assert.ok(
    members.some(({ term, configIndex }) => term > 2 && configIndex > 1),
    'no run has both a second election and a membership change',
  );
});

for (const { name, scenario, invariant, model, core } of INJECTED_BUGS) {
  test(`the model violates ${invariant} if a member ${name}`, async () => {
    const directory = await copyOf(import.meta.dirname);
    await edit(join(directory, 'member.qnt'), model);
    await edit(join(directory, 'scenarios.qnt'), { find: 'expect(safety)', replace: `expect(not(${invariant}))` });
    const traces = await quint(
      directory,
      ['test', 'scenarios.qnt', '--max-samples=1', `--match=${scenario}`],
      '{test}',
    );
    assert.equal(traces.length, 1);
  });

  test(`the replay rejects a core that ${name}`, async () => {
    const directory = await copyOf(join(import.meta.dirname, '../../node/raft'));
    await writeFile(join(directory, 'package.json'), '{ "type": "module" }');
    await edit(join(directory, core.file), core);
    const broken: { TestMember: typeof TestMember } = await import(
      pathToFileURL(join(directory, 'testing/member.ts')).href
    );
    const trace = (await scenarioTraces()).find((candidate) => candidate.name === scenario)!;
    assert.throws(() => replay(trace, broken.TestMember), /differs from the model/);
  });
}

/** Runs Quint and returns its traces. The default backend would be downloaded, so this uses the built-in one. */
async function quint(cwd: string, args: readonly string[], traceName: string): Promise<readonly Trace[]> {
  const out = await mkdtemp(join(scratch, 'traces-'));
  const options = ['--backend=typescript', `--seed=${seed}`, '--verbosity=1', `--out-itf=${join(out, traceName)}`];
  await promisify(execFile)('quint', [...args, ...options], { cwd }).catch((error: Error & { stdout?: string }) =>
    assert.fail(`${error.message}${error.stdout ?? ''}`),
  );
  const traces: Trace[] = [];
  for (const name of await readdir(out)) traces.push(await readTrace(join(out, name), name));
  return traces;
}

async function copyOf(source: string): Promise<string> {
  const directory = await mkdtemp(join(scratch, 'copy-'));
  await cp(source, directory, { recursive: true });
  return directory;
}

async function edit(path: string, { find, replace }: Edit): Promise<void> {
  const text = await readFile(path, 'utf8');
  assert.ok(text.includes(find), `${path} no longer contains '${find}': update injected-bugs.ts`);
  await writeFile(path, text.replaceAll(find, replace));
}
