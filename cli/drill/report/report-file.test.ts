import assert from 'node:assert/strict';
import { test } from 'node:test';
import { writeReport } from './report-file.ts';

test('prints the verdict even if the report cannot be written', async () => {
  const lastReported: string[] = [];
  const handing = writeReport({ verdict: 'PASSED' }, '/dev/null/report', (line) => lastReported.push(line));
  await assert.rejects(handing, /\/dev\/null\/report/);
  assert.deepEqual(lastReported, ['PASSED']);
});
