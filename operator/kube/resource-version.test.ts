import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../../test/fast-check.ts';
import { isOlder } from './resource-version.ts';

test('resource versions of any length compare numerically', async () => {
  const version = fc.bigInt({ min: 1n, max: 2n ** 80n });
  await fc.assert(
    fc.property(version, version, (one, other) => {
      assert.equal(isOlder(String(one), String(other)), one < other);
    }),
  );
});
