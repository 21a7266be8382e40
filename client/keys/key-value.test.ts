import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KeyValue } from './key-value.ts';

const at = { createRevision: 2, modRevision: 3, version: 2, lease: null };

test('a copy of a pair keeps its key and value', () => {
  const pair = new KeyValue('color', new TextEncoder().encode('grün'), at);
  for (const copy of [{ ...(pair as object) }, structuredClone(pair)])
    assert.deepEqual(copy, { key: 'color', value: 'grün', ...at });
});

test('a copy of a pair keeps bytes that are not text', () => {
  const { keyBytes, valueBytes } = structuredClone(new KeyValue(Uint8Array.of(254), Uint8Array.of(255), at));
  assert.deepEqual([keyBytes, valueBytes], [Uint8Array.of(254), Uint8Array.of(255)]);
});
