import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseMoment } from './moment.ts';

test('parses a revision, a local time of day, or a full timestamp', () => {
  assert.equal(parseMoment('412'), 412);
  const time = new Date(parseMoment('14:05'));
  assert.deepEqual([time.getHours(), time.getMinutes(), time.getSeconds()], [14, 5, 0]);
  assert.ok(Math.abs(time.getTime() - Date.now()) < 24 * 3_600_000);
  assert.equal(new Date(parseMoment('14:05:09')).getSeconds(), 9);
  assert.deepEqual(parseMoment('2026-12-18T14:05:00+01:00'), new Date('2026-12-18T13:05:00Z'));
  for (const text of ['0', '-1', '24:05', '14:60', '2:05', 'yesterday', '2026-12-18', '2026-02-30T14:05:00Z', '']) {
    assert.throws(() => parseMoment(text), /It must be/, text);
  }
});
