// @test {"releaseOnly": true}

/** A sample of `npm run starting-states`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CLI } from '../../../tools/test-runner/programs-under-test.ts';
import { temporaryDirectory } from '../../harness/temporary-directory.ts';
import { checkSeed } from './oracle.ts';
import { describeState, generateState } from './state.ts';

/** A restore with a stale WAL, a forced member, diverged members, an empty majority, and a stale member list. */
const SEEDS = [7, 14, 15, 24, 53];

test('Quorate serves what etcd serves, or refuses with the true cause', async (t) => {
  await using directory = await temporaryDirectory();
  for (const seed of SEEDS) {
    await t.test(`seed ${seed}: ${describeState(generateState(seed))}`, async () => {
      const { violations, report } = await checkSeed(seed, directory.path, CLI);
      assert.ok(violations.length === 0, report);
    });
  }
});
