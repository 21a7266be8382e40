import assert from 'node:assert/strict';
import { test } from 'node:test';
import { linesOf } from './events.ts';
import type { Gap } from './gaps.ts';

const at = new Date(2026, 0, 1, 12, 0, 30).getTime();
const gap = { time_ms: at, gap_ms: 60, stalled_ms: 0, errors: [] };
const lastReported = (given: Partial<Gap>) => linesOf({ kind: 'Gap', ...gap, ...given });

test('prints only notable gaps', () => {
  assert.deepEqual(lastReported({}), []);
  assert.deepEqual(lastReported({ gap_ms: 900, stalled_ms: 850 }), []);
  assert.deepEqual(lastReported({ errors: ['refused'] }), ['12:00:30  no write for 60 ms; refused']);
  assert.deepEqual(lastReported({ gap_ms: 900 }), ['12:00:30  no write for 900 ms']);
});

test('prints an outage while it lasts', () => {
  const event = { ...gap, kind: 'NoWrite', gap_ms: 8000, errors: ['refused'] } as const;
  assert.deepEqual(linesOf(event), ['12:00:30  no write since 12:00:22; refused']);
});
