import assert from 'node:assert/strict';
import { test } from 'node:test';
import { partBytesFor } from './part-size.ts';

test('part counts and part sizes stay within the limits of S3', () => {
  for (const sizeBytes of [0, 1e9, 200e9, 5e12]) {
    const partBytes = partBytesFor(sizeBytes);
    assert.ok(sizeBytes / partBytes < 10_000);
    assert.ok(partBytes >= 5 << 20 && partBytes <= 5 * 2 ** 30);
  }
  assert.equal(partBytesFor(1e9), 16 << 20);
});

test('stays below 1,000 parts as long as memory allows', () => {
  const memoryBytes = 512 << 20;
  for (const sizeBytes of [17 * 2 ** 30, 50e9]) assert.ok(sizeBytes / partBytesFor(sizeBytes, memoryBytes) < 1000);
  assert.equal(partBytesFor(200e9, memoryBytes), 64 << 20);
  assert.ok(5e12 / partBytesFor(5e12, memoryBytes) < 10_000);
});
