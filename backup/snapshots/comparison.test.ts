import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compared, readBack } from '../catalog/testing/records.ts';
import { cooldownEnd } from './comparison.ts';

test('a long comparison is followed by a cooldown of ten times its duration', () => {
  const takenAt = '2026-12-23T10:00:00.000Z';
  const record = compared({ taken_at: takenAt, proof: { kind: 'compared', took_ms: 60_000 } });
  const at = (time: string): string | undefined =>
    cooldownEnd(
      [record, readBack({ taken_at: '2026-12-23T10:05:00.000Z' })],
      new Date(`2026-12-23T${time}Z`),
    )?.toISOString();
  assert.equal(at('10:10:59'), '2026-12-23T10:11:00.000Z');
  assert.equal(at('10:11:00'), undefined);
  assert.equal(at('09:00:00'), undefined, 'a clock that was set back');
  assert.equal(cooldownEnd([], new Date()), null);
  const short = compared({ taken_at: takenAt, proof: { kind: 'compared', took_ms: 10_000 } });
  assert.equal(cooldownEnd([short], new Date(takenAt)), null);
});
