import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { readDeclaration } from './declarations.ts';
import { findTests } from './find-tests.ts';
import { classify } from './suites.ts';

const all = findTests();
const releaseOnlyPaths = all.filter(({ releaseOnly }) => releaseOnly).map(({ path }) => path);

test('a file is in the core suite unless it has prerequisites or declares another suite, however slow it is', () => {
  assert.equal(classify('a', {}, undefined).suite, 'core');
  assert.equal(classify('a', {}, { seconds: 600, cpuSeconds: 600 }).suite, 'core');
  assert.equal(classify('a', { needs: ['go'] }, undefined).suite, 'integration');
  assert.equal(classify('a', { suite: 'compat' }, undefined).suite, 'compat');
});

test('the core suite accepts no file that has prerequisites or that CI would leave out', () => {
  assert.throws(() => classify('a', { suite: 'core', needs: ['go'] }, undefined), /may need only Node\.js/);
  assert.throws(() => classify('a', { releaseOnly: true }, undefined), /a declares releaseOnly/);
});

test('a file under test/ is in the core suite only if it or its directory declares so', () => {
  const core = all.filter(({ path, suite }) => path.startsWith('test/') && suite === 'core');
  assert.deepEqual(
    core.filter(({ path }) => readDeclaration(path).suite !== 'core'),
    [],
  );
});

test('CI runs every test of the charts, the CRDs, the dashboards, the plugin and released names', () => {
  const required = /^test\/(chart|crd|monitoring|kubectl|upgrade\/interfaces)\/|differential|convergence/;
  assert.deepEqual(
    releaseOnlyPaths.filter((path) => required.test(path)),
    [],
  );
});

test('CI runs every test that the architecture page names for a guarantee', () => {
  const named = readFileSync('docs/internals/architecture.md', 'utf8').match(/[\w/.-]+\.test\.ts/g) ?? [];
  const inCi = new Set(all.filter(({ releaseOnly }) => !releaseOnly).map(({ path }) => path));
  assert.ok(named.length > 0);
  assert.deepEqual(
    named.filter((path) => !inCi.has(path)),
    [],
  );
});
