import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeProgress } from './report.ts';

test('a file whose only test is skipped fails only on Linux', (t) => {
  const file = 'a.test.ts';
  const skipped = [{ name: 'one', file, reason: 'platform' }];
  const result = { file, seconds: 1, cpuSeconds: 1, passed: 0, failed: [], skipped };
  const { platform } = process;
  const setPlatform = (value: string) => Object.defineProperty(process, 'platform', { value });
  t.after(() => setPlatform(platform));
  setPlatform('darwin');
  assert.equal(describeProgress(result, 1, 1), '[1/1] skip a.test.ts (1.0 s)');
  setPlatform('linux');
  assert.equal(describeProgress(result, 1, 1), '[1/1] FAIL a.test.ts (1.0 s)');
});
