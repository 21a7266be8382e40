import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Gaps, POLL_INTERVAL_MS } from './gaps.ts';

/** After the first write, at 0 ms. */
function begun(): Gaps {
  const gaps = new Gaps();
  gaps.end(0, 0);
  return gaps;
}

test('reports a gap with its errors, and ignores ordinary pauses', () => {
  const gaps = begun();
  assert.equal(gaps.end(20, 1020), null);
  for (let ms = 40; ms < 200; ms += POLL_INTERVAL_MS) gaps.poll(ms);
  gaps.noteError('refused');
  gaps.noteError('refused');
  const gap = { time_ms: 1200, gap_ms: 180, stalled_ms: 0, errors: ['refused'] };
  assert.deepEqual(gaps.end(200, 1200), gap);
  assert.equal(gaps.end(210, 1210), null);
  assert.deepEqual(gaps.longest, [gap]);
});

test('reports stalls of this process separately', () => {
  const gaps = begun();
  gaps.poll(20);
  gaps.end(30, 30);
  assert.equal(gaps.end(530, 530)?.stalled_ms, 480);
});

test('keeps only the longest gaps', () => {
  const gaps = begun();
  for (let n = 1, ms = 0; n <= 1000; n++) {
    ms += 50 + n;
    gaps.noteError('refused');
    gaps.end(ms, ms);
  }
  assert.equal(gaps.longest.length, 20);
  assert.equal(gaps.longest[0]?.gap_ms, 1050);
});

test('reports an ongoing gap after a second, and whenever it doubles', () => {
  const gaps = begun();
  gaps.noteError('refused');
  const lastReported = [];
  for (let ms = 500; ms <= 20_000; ms += 500) {
    const gap = gaps.lasting(ms, ms);
    if (gap !== null) lastReported.push([ms, ...gap.errors]);
  }
  assert.deepEqual(lastReported, [[1000, 'refused'], [2000], [4000], [8000], [16_000]]);
  assert.deepEqual(gaps.end(20_500, 20_500)?.errors, ['refused']);
  assert.equal(gaps.lasting(21_000, 21_000), null);
  assert.equal(gaps.lasting(21_500, 21_500)?.gap_ms, 1000);
});

test('keeps only the longest of the gaps that a busy machine causes', () => {
  const gaps = begun();
  for (let ms = 60; ms <= 6000; ms += 60) gaps.end(ms, ms);
  assert.equal(gaps.longest.length, 1);
  gaps.noteError('refused');
  gaps.end(6055, 6055);
  assert.deepEqual(
    gaps.longest.map(({ errors }) => errors),
    [[], ['refused']],
  );
});
