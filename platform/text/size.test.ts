import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readSize } from './size.ts';

test('every prefix has a decimal and a binary unit', () => {
  for (const [index, prefix] of ['K', 'M', 'G', 'T'].entries()) {
    assert.equal(readSize(`2${prefix}B`), 2 * 1000 ** (index + 1));
    assert.equal(readSize(`2${prefix}iB`), 2 * 1024 ** (index + 1));
  }
});
