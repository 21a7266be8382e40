import assert from 'node:assert/strict';
import { test } from 'node:test';
import { directoryCycles, forbiddenImports } from './import-rules.ts';

test('the Raft core may not import the store', () => {
  const problems = forbiddenImports(
    'node/raft/raft.ts',
    `import { x } from './log.ts';\nimport { y } from '../store/types.ts';\n`,
  );
  assert.equal(problems.length, 1);
  assert.match(problems[0]!, /^node\/raft\/raft\.ts:2: node\/raft\/ may not import node\/store\/types\.ts/);
});

test('the Raft core may not import even a Node built-in', () => {
  assert.match(
    forbiddenImports('node/raft/raft.ts', `import assert from 'node:assert';`)[0]!,
    /may not import node:assert/,
  );
});

test('type imports, re-exports, side-effect imports and dynamic imports are checked', () => {
  const source = [
    `import type { A } from '../server/types.ts';`,
    `export * from '../server/types.ts';`,
    `import '../server/types.ts';`,
    `const module = await import('../server/types.ts');`,
    `import {`,
    `  B,`,
    `} from '../server/types.ts';`,
  ].join('\n');
  const lines = forbiddenImports('node/store/store.ts', source).map((problem) => problem.split(':')[1]);
  assert.deepEqual(lines, ['1', '2', '3', '4', '5']);
});

test('an import in a comment is ignored', () => {
  assert.deepEqual(
    forbiddenImports('node/raft/raft.ts', `/**\n * import x from '../store/types.ts';\n */\n// import '../a.ts';`),
    [],
  );
});

test('storage may import the types of the Raft core, but not its code', () => {
  assert.deepEqual(
    forbiddenImports('node/data-directory/log.ts', `import type { Entry } from '../raft/types.ts';`),
    [],
  );
  assert.equal(forbiddenImports('node/data-directory/log.ts', `import { Raft } from '../raft/raft.ts';`).length, 1);
});

test('other modules import only the entry points of the store', () => {
  const problemsOf = (target: string) => forbiddenImports('node/server/member.ts', `import '../store/${target}';`);
  for (const entry of ['store.ts', 'types.ts', 'keys/index.ts']) assert.deepEqual(problemsOf(entry), []);
  assert.match(problemsOf('keys/key-range.ts')[0]!, /which is internal; use one of store\.ts, /);
});

test('the directories of the server and of the standby import in one direction, and each has a layer', () => {
  const problemsOf = (target: string) => forbiddenImports('node/server/writes/a.ts', `import '../${target}';`);
  for (const target of ['writes/b.ts', 'api/types.ts']) assert.deepEqual(problemsOf(target), []);
  for (const target of ['replica/replica.ts', 'member.ts']) assert.match(problemsOf(target)[0]!, /in a higher layer/);
  assert.match(problemsOf('new/a.ts')[0]!, /node\/server\/new\/ is in no layer/);
  assert.match(forbiddenImports('standby/grpc/a.ts', `import '../session/session.ts';`)[0]!, /in a higher layer/);
});

test('the imports within the store point down, at the file that defines a name', () => {
  const problemsOf = (target: string) => forbiddenImports('node/store/read/a.ts', `import '../${target}';`);
  for (const target of ['read/b.ts', 'engine/layout/meta.ts']) assert.deepEqual(problemsOf(target), []);
  for (const target of ['apply/execute.ts', 'store.ts']) assert.match(problemsOf(target)[0]!, /in a higher layer/);
  assert.match(problemsOf('keys/index.ts')[0]!, /is for other modules/);
  assert.deepEqual(forbiddenImports('node/store/store.ts', `import './apply/execute.ts';`), []);
});

test('a test may import anything', () => {
  assert.deepEqual(forbiddenImports('node/raft/raft.test.ts', `import { y } from '../store/types.ts';`), []);
});

test('test support code may import anything, and product code may not import it', () => {
  assert.deepEqual(forbiddenImports('node/raft/testing/cluster.ts', `import '../../store/types.ts';`), []);
  assert.match(
    forbiddenImports('node/raft/raft.ts', `import './testing/cluster.ts';`)[0]!,
    /which is not product code$/,
  );
});

test('a file outside all modules is reported', () => {
  assert.match(forbiddenImports('lib/x.ts', '')[0]!, /belongs to no module/);
});

test('only the public entry point of client-node may be imported', () => {
  const source = `export { KubeConfig } from '@kubernetes/client-node/dist/config.js';`;
  assert.deepEqual(forbiddenImports('kubectl/main.ts', source.replace('/dist/config.js', '')), []);
  assert.match(forbiddenImports('kubectl/main.ts', source)[0]!, /use @kubernetes\/client-node$/);
});

test('two directories may not import each other, even through different files', () => {
  const sources = new Map([
    ['node/startup/a.ts', `import '../bootstrap/b.ts';`],
    ['node/bootstrap/b.test.ts', `import '../startup/a.ts';`],
  ]);
  assert.deepEqual(directoryCycles(sources), []);
  sources.set('node/bootstrap/deep/c.ts', `import type { D } from '../../startup/d.ts';`);
  assert.deepEqual(directoryCycles(sources), [
    'node/bootstrap/deep/c.ts:1: node/bootstrap/ and node/startup/ import each other (node/startup/a.ts:1)',
  ]);
  const nested = new Map([
    ['node/store/reads/a.ts', `import { b } from '../execute/b.ts';`],
    ['node/store/execute/b.ts', `import { c } from '../reads/c.ts';`],
  ]);
  assert.equal(directoryCycles(nested).length, 1);
});
