import assert from 'node:assert/strict';
import { test } from 'node:test';
import { importCycles } from './import-cycles.ts';

const cyclesIn = (sources: Readonly<Record<string, string>>): string[] =>
  importCycles(new Map(Object.entries(sources))).map((problem) => problem.split(': ')[0]!);

test('an import cycle is reported with advice on how to fix it', () => {
  const problems = importCycles(
    new Map([
      ['node/a.ts', `import { b } from './deep/b.ts';`],
      ['node/deep/b.ts', `import { c } from '../c.ts';`],
      ['node/c.ts', `import { a } from './a.ts';`],
    ]),
  );
  assert.equal(problems.length, 1);
  assert.match(problems[0]!, /^node\/a\.ts -> node\/deep\/b\.ts -> node\/c\.ts -> node\/a\.ts: .*Move the shared code/);
});

test('a type import also forms a cycle', () => {
  assert.deepEqual(cyclesIn({ 'a.ts': `import type { B } from './b.ts';`, 'b.ts': `import { a } from './a.ts';` }), [
    'a.ts -> b.ts -> a.ts',
  ]);
});

test('for connected cycles, only the shortest one through their first file is reported', () => {
  const sources = {
    'a.ts': `import './b.ts';\nimport './c.ts';`,
    'b.ts': `import './c.ts';`,
    'c.ts': `import './a.ts';`,
    'd.ts': `import './a.ts';\nimport './e.ts';`,
    'e.ts': `import './d.ts';`,
  };
  assert.deepEqual(cyclesIn(sources), ['a.ts -> c.ts -> a.ts', 'd.ts -> e.ts -> d.ts']);
});

test('files with a shared import do not form a cycle', () => {
  const sources = {
    'a.ts': `import './b.ts';\nimport './c.ts';`,
    'b.ts': `import './c.ts';`,
    'c.ts': `import 'node:fs';`,
  };
  assert.deepEqual(cyclesIn(sources), []);
});
