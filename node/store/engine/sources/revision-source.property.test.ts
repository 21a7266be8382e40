import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../../../test/fast-check.ts';
import { eventsOfKeys } from '../../history/key-events.ts';
import { includes } from '../../keys/key-range.ts';
import { RecentDeletes } from '../../memory/recent-deletes.ts';
import { ResultItems } from '../../read/result-items.ts';
import { selectAndCount } from '../../read/sorted-selection.ts';
import { Store } from '../../store.ts';
import { rangesAt } from '../../testing/arbitraries.ts';
import type { MemoryEngine } from '../../testing/memory-engine.ts';
import { Model } from '../../testing/model.ts';
import {
  bootstrappedEngine,
  del,
  entry,
  put,
  range as rangeIn,
  UNCACHED_OPTIONS,
} from '../../testing/store-under-test.ts';
import type { Command, Keys, RangeResult } from '../../types.ts';
import { SPARSE_INDEX_FORMAT } from '../layout/indexed-events.ts';
import { positionOfHistory } from '../layout/row-keys.ts';
import { decodeEvent, decodeIndex, type StoredEvent, toVersion } from '../layout/row-values.ts';
import { RevisionSource } from './revision-source.ts';

/** Few keys, so that each has many versions. Their index rows must not be confused. */
const KEYS = ['a', 'a\0', 'a\0b', 'ab'];
const keys = fc.constantFrom(...KEYS);

const puts = fc
  .tuple(keys, fc.constantFrom(1, 1, 1, 512, 513, 1024, 1025, 3000, 17_000))
  .map(([key, size]) => put(key, String.fromCharCode(97 + (size % 26)).repeat(size)));

const commands: fc.Arbitrary<Command> = fc.oneof(
  { weight: 12, arbitrary: puts },
  { weight: 2, arbitrary: keys.map((key) => del(key)) },
  { weight: 1, arbitrary: fc.constant(del('a', 'b')) },
  {
    weight: 2,
    arbitrary: fc
      .uniqueArray(puts, { minLength: 2, maxLength: 4, selector: ({ key }) => key.toString() })
      .map((success) => ({ kind: 'Txn' as const, compares: [], success, failure: [] })),
  },
);

type Step = Command | { readonly kind: 'CompactTo'; readonly seed: number; readonly steps: number };

const steps: fc.Arbitrary<Step[]> = fc.array(
  fc.oneof(
    { weight: 20, arbitrary: commands },
    { weight: 1, arbitrary: fc.record({ kind: fc.constant('CompactTo' as const), seed: fc.nat(), steps: fc.nat(4) }) },
  ),
  { minLength: 1, maxLength: 50 },
);

/** Reduces each index row to what the first release wrote. */
async function asReleased(engine: MemoryEngine): Promise<void> {
  const index = engine.rows.filter(({ key }) => key[0] === 0x69);
  await engine.write(
    index.map(({ key, value }) => {
      const { isDelete, sub } = decodeIndex(value);
      assert.ok(sub < 128, 'a varint of one byte');
      return { kind: 'Put', key, value: Buffer.from([isDelete ? 4 : 0, sub]) };
    }),
  );
}

/** All events of these keys from a revision on, found by scanning the whole history. */
function eventsIn(engine: MemoryEngine, wanted: Keys, revision: number): StoredEvent[] {
  const history = engine.rows.filter(({ key }) => key[0] === 0x68);
  return history
    .map(({ key, value }) => decodeEvent(positionOfHistory(key), value))
    .filter(({ item }) => item.modRevision >= revision && includes(wanted, item.key));
}

test('every historical read matches a naive store, however sparse the index is', async () => {
  const ranges = fc.array(rangesAt(fc.constant(0)), { minLength: 1, maxLength: 8 });
  const pages = fc.integer({ min: 1, max: 6 });
  await fc.assert(
    fc.property(steps, fc.nat(60), fc.boolean(), ranges, pages, async (plan, risesAt, isReleased, reads, rows) => {
      const engine = await bootstrappedEngine(SPARSE_INDEX_FORMAT - 1);
      const store = await Store.open(engine, UNCACHED_OPTIONS);
      const model = new Model();
      const apply = async (command: Command): Promise<void> => {
        await store.apply([entry(store.appliedIndex + 1, command)]);
      };
      for (const [n, step] of plan.entries()) {
        if (n === risesAt) {
          await store.writeBack();
          if (isReleased) await asReleased(engine);
          await apply({ kind: 'RaiseFormat', format: SPARSE_INDEX_FORMAT });
        }
        if (step.kind === 'CompactTo') {
          const compact: Command = { kind: 'Compact', revision: 1 + (step.seed % model.revision) };
          model.apply(entry(store.appliedIndex + 1, compact));
          await apply(compact);
          for (let done = 0; done < step.steps; done += 1) await store.background.compactStep(5);
        } else {
          model.apply(entry(store.appliedIndex + 1, step));
          await apply(step);
        }
      }
      await store.writeBack();
      assert.equal(store.revision, model.revision);
      const first = Math.max(1, model.compactedRevision);
      const deletes = new RecentDeletes(first, 8);
      const history = eventsIn(engine, del('a', 'b'), 0);
      for (const event of history.filter(({ kind, item }) => kind === 'Delete' && item.modRevision > first)) {
        const previous = history.find(
          ({ item, sub }) => item.modRevision === event.previous?.revision && sub === event.previous.sub,
        );
        deletes.add([{ event, previous: toVersion(previous!) }]);
      }
      const points = KEYS.flatMap((key) =>
        Array.from({ length: model.revision - first + 1 }, (_, n) => rangeIn(key, null, { revision: first + n })),
      );
      const states = points.map((point) => model.range(point));
      assert.deepEqual(await Promise.all(points.map((point) => store.reads.range(point))), states);
      const together = await store.reads.txn({ kind: 'Txn', compares: [], success: points, failure: [] });
      assert.deepEqual(together.kind === 'Txn' && together.results, states);
      for (let revision = first; revision <= model.revision; revision += 1) {
        for (const read of reads) {
          const range = { ...read, revision };
          const expected = model.range(range) as RangeResult;
          assert.deepEqual(await store.reads.range(range), expected);
          // Repeat the check across page boundaries.
          const source = new RevisionSource(engine, revision, [], {
            recentDeletes: rows % 2 === 0 ? undefined : deletes,
            indexPageRows: rows,
          });
          const items = new ResultItems(engine, range.keysOnly, undefined);
          const totals = await selectAndCount(source, range, (versions) => items.add(versions));
          assert.deepEqual({ kind: 'Range', revision: model.revision, ...items.fields, ...totals }, expected);
          const events = await eventsOfKeys(engine, read, revision);
          if (events !== null) assert.deepEqual(events, eventsIn(engine, read, revision));
        }
      }
    }),
    { numRuns: 200 },
  );
});
