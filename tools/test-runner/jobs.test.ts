import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Declaration } from './declarations.ts';
import { groupIntoJobs } from './jobs.ts';
import { classify, type TestFile } from './suites.ts';

const file = (path: string, declaration: Declaration = {}): TestFile =>
  classify(path, { sharesProcess: true, ...declaration }, { seconds: 2, cpuSeconds: 1 });

function group(selected: readonly TestFile[], leftOut: readonly TestFile[] = []) {
  return groupIntoJobs(selected, leftOut).map(({ path, files, seconds }) => [path, files, seconds]);
}

test('the files of a directory share a process in the order of their names', () => {
  const paths = ['node/x/deep/b.ts', 'node/y/c.ts', 'node/x/a.ts', 'node/d.ts', 'node/e.ts'];
  assert.deepEqual(group(paths.map((path) => file(path))), [
    ['node/x', ['node/x/a.ts', 'node/x/deep/b.ts'], 4],
    ['node/y/c.ts', ['node/y/c.ts'], 2],
    ['node', ['node/d.ts', 'node/e.ts'], 4],
  ]);
});

test('a file has its own process if it declares so, runs alone or is outside the core suite', () => {
  const shared = [file('node/x/a.ts'), file('node/x/b.ts')];
  for (const declaration of [{ sharesProcess: false }, { runsAlone: true }, { suite: 'integration' }] as const) {
    const other = file('node/x/c.ts', declaration);
    assert.deepEqual(group([...shared, other]), [...group(shared), ['node/x/c.ts', ['node/x/c.ts'], 2]]);
    assert.deepEqual(group(shared, [other]), group(shared));
  }
});

test('the files of a partly selected directory run separately', () => {
  assert.equal(group([file('node/x/a.ts'), file('node/x/b.ts')], [file('node/x/c.ts')]).length, 2);
});
