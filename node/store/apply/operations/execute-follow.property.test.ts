import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../../../test/fast-check.ts';
import { rangeOf } from '../../commands/range-of.ts';
import { cacheOptions, keyCommands } from '../../testing/arbitraries.ts';
import { replaysOf } from '../../testing/replays.ts';
import { copyOf, STORE_OPTIONS, StoreUnderTest } from '../../testing/store-under-test.ts';
import type { Command, Result } from '../../types.ts';

const SOURCE = 'another cluster';
const everything = rangeOf({ key: Buffer.from([0]), rangeEnd: Buffer.from([0]) });

/** An event between two batches of the standby. */
type Trouble = 'None' | 'Restart' | 'Crash' | 'Repeat' | 'Settle' | 'Compact';

const plans = fc.record({
  before: fc.array(keyCommands, { maxLength: 40 }),
  after: fc.array(keyCommands, { maxLength: 10 }),
  compactAt: fc.nat(40),
  sizes: fc.array(fc.integer({ min: 1, max: 7 }), { minLength: 1, maxLength: 5 }),
  problems: fc.array(fc.constantFrom<Trouble>('None', 'Restart', 'Crash', 'Repeat', 'Settle', 'Compact'), {
    minLength: 1,
    maxLength: 9,
  }),
  maxHeldEvents: fc.constantFrom(5000, 1, 2, 4),
});

test('a standby matches its source at every revision and behaves the same afterwards', async () => {
  await fc.assert(
    fc.property(plans, cacheOptions, async ({ before, after, compactAt, sizes, problems, maxHeldEvents }, cache) => {
      const options = { ...STORE_OPTIONS, maxHeldEvents, ...cache };
      const source = await StoreUnderTest.create(options);
      for (const command of before) await source.apply(command);
      const compacted = Math.max(source.store.compactedRevision, Math.min(compactAt, source.store.revision));
      await source.apply({ kind: 'Compact', revision: compacted });
      await source.store.settle();
      await source.compactFully();

      const follower = await StoreUnderTest.create(options);
      await follower.apply({ kind: 'Follow', source: SOURCE, revision: 1, mayLack: false, auth: null });
      await follower.store.writeBack();
      const replays = await replaysOf(SOURCE, source.store, source.engine);
      let crashesLeft = 2;
      for (let start = 0, n = 0; start < replays.length; n += 1) {
        const drawn = problems[n % problems.length]!;
        const problem = drawn === 'Crash' && crashesLeft-- <= 0 ? 'None' : drawn;
        const end = start + sizes[n % sizes.length]!;
        // Only the changes written to the engine survive a crash. The rest is replayed.
        const kept = problem === 'Crash' ? await copyOf(follower.engine) : null;
        const from = problem === 'Repeat' ? Math.max(0, start - 3) : start;
        const results = await follower.applyAll(replays.slice(from, end));
        assert.ok(
          results.every((result) => result?.kind === 'Follow'),
          JSON.stringify(results),
        );
        start = end;
        if (problem === 'Restart') await follower.reopen(options);
        if (problem === 'Settle') await follower.store.background.settleStep(1);
        if (problem === 'Compact') await follower.apply({ kind: 'Compact', revision: follower.store.revision - 1 });
        if (kept !== null) {
          await follower.restartFrom(kept, options);
          start = replays.findIndex(({ revision }) => revision > follower.store.revision);
          if (start === -1) start = replays.length - 1;
        }
      }
      const { revision } = source.store;
      assert.equal(follower.store.revision, revision);
      assert.ok(follower.store.compactedRevision >= compacted);
      for (let at = Math.max(follower.store.compactedRevision, 1); at <= revision; at += 1) {
        assert.deepEqual(await itemsAt(follower, at), await itemsAt(source, at));
        assert.equal((await follower.store.reads.hash(at)).hash, (await source.store.reads.hash(at)).hash);
      }
      const leasesOf = ({ store }: StoreUnderTest): unknown =>
        [...store.leases()].map(({ id, ttlSeconds }) => `${id} of ${ttlSeconds} s`).sort();
      assert.deepEqual(leasesOf(follower), leasesOf(source));

      await follower.apply({ kind: 'Follow', source: null, revision, mayLack: false, auth: null });
      await follower.apply({ kind: 'RaiseFormat', format: source.store.format });
      for (const command of after.filter(isAlike)) {
        assert.deepEqual(reported(await follower.apply(command)), reported(await source.apply(command)), command.kind);
      }
    }),
    { numRuns: 150 },
  );
});

async function itemsAt({ store }: StoreUnderTest, revision: number): Promise<unknown> {
  return (await store.reads.range({ ...everything, revision })).items;
}

/**
 * Excludes commands whose results may differ on the standby, which has other lease epochs and possibly less history.
 */
function isAlike(command: Command): boolean {
  if (command.kind === 'LeaseExpire' || command.kind === 'Compact') return false;
  const text = JSON.stringify(command, (_, value) => (typeof value === 'bigint' ? String(value) : value));
  return !/"revision":[1-9]/.test(text);
}

function reported(result: Result): unknown {
  return result.kind === 'Failed' ? result.code : result;
}
