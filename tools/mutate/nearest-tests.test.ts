import assert from 'node:assert/strict';
import { test } from 'node:test';
import { importersIn, nearestTests } from './nearest-tests.ts';

test('tests are ordered by directory, subject and import distance, and type imports do not count', () => {
  const sources = new Map([
    ['api/far.test.ts', "import '../store/store.ts';"],
    ['api/near.test.ts', "import '../leases/clock.ts';"],
    ['api/lease.test.ts', "import '../store/store.ts';"],
    ['api/types.test.ts', "import type { Clock } from '../leases/clock.ts';"],
    ['leases/heap.test.ts', "import './clock.ts';"],
    ['leases/clock.test.ts', "import '../store/store.ts';"],
    ['store/store.ts', "import { Clock } from '../leases/clock.ts';"],
  ]);
  assert.deepEqual(nearestTests('leases/clock.ts', importersIn(sources)), [
    'leases/clock.test.ts',
    'leases/heap.test.ts',
    'api/lease.test.ts',
    'api/near.test.ts',
    'api/far.test.ts',
  ]);
});
