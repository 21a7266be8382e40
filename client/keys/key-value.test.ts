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

test('a key-value pair gives the same bytes and lease as a copy, as JSON and from JSON', () => {
  const revisions = { createRevision: 2, modRevision: 3, version: 2 };
  const binary = new KeyValue(Uint8Array.of(255), Uint8Array.of(254), { ...revisions, lease: '7' });
  const { keyBytes, valueBytes } = structuredClone(binary);
  assert.deepEqual([[...keyBytes], [...valueBytes]], [[255], [254]]);
  assert.deepEqual(KeyValue.fromApi(binary.toJSON()), binary);

  const text = new KeyValue('a', 'b', { ...revisions, lease: null });
  assert.deepEqual(structuredClone(text), { key: 'a', value: 'b', ...revisions, lease: null });
  assert.deepEqual(text.toJSON(), { key: 'a', value: 'b', create_revision: 2, mod_revision: 3, version: 2 });
});
