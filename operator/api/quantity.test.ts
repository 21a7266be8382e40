import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bytesText, quantityValue } from './quantity.ts';

test('equivalent notations of a quantity have the same value', () => {
  assert.equal(quantityValue('1Gi'), 2 ** 30);
  assert.equal(quantityValue('1024Mi'), 2 ** 30);
  assert.equal(quantityValue('1.5Gi'), 1.5 * 2 ** 30);
  assert.equal(quantityValue('100m'), 0.1);
  assert.equal(quantityValue('1e3'), 1000);
  assert.equal(quantityValue('1E'), 1e18);
  assert.equal(quantityValue('0'), 0);
});

test('an invalid quantity parses to null', () => {
  for (const text of ['', 'Gi', '1 Gi', '1gi', 'one', '1.2.3', '1e']) assert.equal(quantityValue(text), null, text);
});

test('bytes are formatted in the largest exact unit', () => {
  assert.equal(bytesText(5 * 2 ** 30), '5Gi');
  assert.equal(bytesText(1.5 * 2 ** 30), '1536Mi');
  assert.equal(bytesText(1_000_000_001), '1000000001');
});
