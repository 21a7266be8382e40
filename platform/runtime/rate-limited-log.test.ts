import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RateLimitedLog } from './rate-limited-log.ts';

test('each subject has its own allowance per minute, and dropped lines are counted', () => {
  const lines: unknown[] = [];
  let nowMs = 0;
  const log = new RateLimitedLog((line) => lines.push(line), { nowMs: () => nowMs }, 2);
  for (const subject of 'aaaaba') log.log(subject, () => ({ subject }));
  nowMs = 60_000;
  log.log('a', () => ({ subject: 'a' }));
  assert.deepEqual(lines, [
    { subject: 'a' },
    { subject: 'a' },
    { subject: 'b', suppressed: 2 },
    { subject: 'a', suppressed: 1 },
  ]);
});

test('many subjects together write at most 100 lines per minute', () => {
  const lines: unknown[] = [];
  const log = new RateLimitedLog((line) => lines.push(line), { nowMs: () => 0 });
  for (let subject = 0; subject < 1000; subject++) log.log(String(subject), () => ({}));
  assert.equal(lines.length, 100);
});
