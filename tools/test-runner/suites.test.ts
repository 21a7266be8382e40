import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findTests } from './find-tests.ts';
import { classify, selectForCi } from './suites.ts';

const taking = (seconds: number) => ({ seconds, cpuSeconds: seconds });

test('a file is in the core suite unless it is slow, has prerequisites or declares another suite', () => {
  assert.equal(classify('a', {}, undefined).suite, 'core');
  assert.equal(classify('a', {}, taking(30)).suite, 'integration');
  assert.equal(classify('a', { needs: ['go'] }, undefined).suite, 'integration');
  assert.equal(classify('a', { suite: 'core' }, taking(30)).suite, 'core');
  assert.throws(() => classify('a', { suite: 'core', needs: ['go'] }, undefined), /may need only Node\.js/);
});

test('a file that protects data may be slower than others in the core suite', () => {
  assert.equal(classify('a', {}, taking(0.4)).suite, 'core');
  assert.equal(classify('a', {}, taking(0.5)).suite, 'integration');
  assert.equal(classify('a', { alwaysRunsInCi: true }, taking(2)).suite, 'core');
  assert.equal(classify('a', { alwaysRunsInCi: true }, taking(3)).suite, 'integration');
});

test('CI runs required and new files at any cost, and then the cheapest that fit', () => {
  const files = [
    classify('core', {}, undefined),
    classify('alone', { runsAlone: true }, taking(15)),
    classify('installs', { needs: ['python'] }, taking(1)),
    classify('slow', {}, taking(20)),
    classify('cheap', {}, taking(10)),
    classify('required', { alwaysRunsInCi: true }, taking(100)),
    classify('new', { suite: 'e2e' }, undefined),
  ];
  const select = (budget: number) => selectForCi(files, budget).map(({ path }) => path);
  assert.deepEqual(select(0), ['new', 'required']);
  assert.deepEqual(select(130), ['new', 'required', 'cheap']);
  assert.deepEqual(select(131), ['new', 'required', 'cheap', 'slow']);
});

test('a cheap file that leaves the core suite stays in CI, and displaces no other file', () => {
  const files = [classify('cheap', {}, taking(2)), classify('other', {}, taking(10))];
  const select = (budget: number) => selectForCi(files, budget).map(({ path }) => path);
  assert.deepEqual(select(0), ['cheap']);
  assert.deepEqual(select(10), ['cheap', 'other']);
});

test('CI runs every test of the charts, the CRDs, the dashboards, the plugin and released names, and the cheaper tests of the CLI', () => {
  const all = findTests();
  const selected = selectForCi(all);
  const omitted = all.filter((file) => file.suite !== 'core' && !selected.includes(file));
  assert.deepEqual(
    omitted.filter(
      ({ path, cpuSeconds }) =>
        /^test\/(chart|crd|monitoring|kubectl|upgrade\/interfaces)\//.test(path) ||
        /differential|convergence/.test(path) ||
        (path.startsWith('test/cli/') && cpuSeconds < 13),
    ),
    [],
  );
});
