import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseDuration } from './duration.ts';

test('parseDuration accepts Go durations, and days', () => {
  const expected = {
    '0': 0,
    '0s': 0,
    '100ms': 100,
    '1.5s': 1500,
    '.5s': 500,
    '5.s': 5000,
    '+5s': 5000,
    '5m0s': 300_000,
    '1h30m': 5_400_000,
    '72h0m0s': 259_200_000,
    '1m500ms': 60_500,
    '1d12h': 129_600_000,
    '500us': 0.5,
    '2000\u00b5s': 2,
    '2000\u03bcs': 2,
    '3000000ns': 3,
  };
  for (const [text, ms] of Object.entries(expected)) assert.equal(parseDuration(text), ms, text);
});

test('parseDuration rejects negative durations, missing units and other text', () => {
  for (const text of ['', '5', '1h30', '-1s', 's', '.s', '1e3ms', '0x10s', '1 h', '1H', '1w', '1h-5m', '+']) {
    assert.equal(parseDuration(text), null, text);
  }
});
