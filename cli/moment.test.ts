import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseMoment, parseSince } from './moment.ts';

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

test('rejects a time of day that a change of the clocks repeats or skips', (t) => {
  const zone = process.env['TZ'];
  t.after(() => {
    if (zone === undefined) delete process.env['TZ'];
    else process.env['TZ'] = zone;
  });
  process.env['TZ'] = 'America/New_York';
  t.mock.timers.enable({ apis: ['Date'], now: Date.parse('2026-11-01T12:00:00Z') });
  assert.throws(() => parseMoment('01:30'), /twice today.* 2026-11-01T05:30:00.000Z or 2026-11-01T06:30:00.000Z/);
  assert.deepEqual(parseSince('01:30'), new Date('2026-11-01T05:30:00Z'));
  assert.deepEqual(parseMoment('00:59:59'), new Date('2026-11-01T04:59:59Z'));
  assert.deepEqual(parseMoment('02:00'), new Date('2026-11-01T07:00:00Z'));
  t.mock.timers.setTime(Date.parse('2026-03-08T12:00:00Z'));
  assert.throws(() => parseMoment('02:30'), /does not occur today/);
  assert.deepEqual(parseMoment('01:30'), new Date('2026-03-08T06:30:00Z'));
  assert.deepEqual(parseMoment('03:00'), new Date('2026-03-08T07:00:00Z'));
  process.env['TZ'] = 'JST-9';
  assert.deepEqual(parseMoment('14:05'), new Date('2026-03-08T05:05:00Z'));
});
