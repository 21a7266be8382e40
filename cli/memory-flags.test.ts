import assert from 'node:assert/strict';
import { test } from 'node:test';
import { missingFlags } from './memory-flags.ts';

const flags = ['--max-semi-space-size=4', '--max-old-space-size=300'];

test('keeps flags that are already set', () => {
  assert.deepEqual(missingFlags(flags, [], 600), flags);
  assert.deepEqual(missingFlags(flags, ['--max-semi-space-size=16', '--max-old-space-size=400'], 600), []);
  assert.deepEqual(missingFlags(flags, ['--max-old-space-size=4000'], Number.POSITIVE_INFINITY), flags.slice(0, 1));
});

test('replaces a heap limit that is too large for the container, once', () => {
  const given = ['--max-semi-space-size=4', '--max-old-space-size=512'];
  assert.deepEqual(missingFlags(flags, given, 600), ['--max-old-space-size=300']);
  assert.deepEqual(missingFlags(flags, [...given, '--max-old-space-size=300'], 300), []);
});
