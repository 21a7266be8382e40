import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findTests } from './find-tests.ts';
import { classify, findSuiteProblems } from './suites.ts';

test('the longest matching prefix decides the suite and the prerequisites', () => {
  assert.equal(classify('test/processes/crash-recovery.test.ts')?.suite, 'core');
  assert.equal(classify('test/processes/restore.test.ts')?.suite, 'integration');
  assert.deepEqual(classify('test/etcd/python.test.ts')?.needs, ['python']);
});

test('a test file outside all suites and a prefix without files are reported', () => {
  const paths = [...findTests().filter((path) => !path.startsWith('test/ui/')), 'examples/lock.test.ts'];
  assert.deepEqual(findSuiteProblems(paths), [
    'examples/lock.test.ts belongs to no suite',
    'test/ui/ in suite integration matches no test file',
  ]);
});
