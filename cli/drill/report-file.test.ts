import assert from 'node:assert/strict';
import { test } from 'node:test';
import { writeReport } from './report-file.ts';

test('prints the verdict even if the report cannot be written', async () => {
  const told: string[] = [];
  const handing = writeReport({ verdict: 'PASSED' }, '/dev/null/report', (line) => told.push(line));
  await assert.rejects(handing, /\/dev\/null\/report/);
  assert.deepEqual(told, ['PASSED']);
});
