import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../../test/fast-check.ts';
import { Store } from '../store.ts';
import { keyCommands } from '../testing/arbitraries.ts';
import { Model } from '../testing/model.ts';
import { copyOf, del, entry, put, STORE_OPTIONS, StoreUnderTest } from '../testing/store-under-test.ts';
import type { Command } from '../types.ts';
import { EMPTY_STORE_BYTES, RECORD_BYTES } from './retained-size.ts';

const storeOptions = fc
  .record({ maxHeldEvents: fc.constantFrom(1, 2, 5000), replacedSizesBytes: fc.constantFrom(0, 16, 48, 4096, 4096) })
  .map((drawn) => ({ ...STORE_OPTIONS, ...drawn, tracksSize: true }));

/** One revision with both a listed overwrite and a delete that may be large. */
const mixedRevision: Command[] = [
  ...['a', 'ab', 'b', 'c'].map((key) => put(key, 'old')),
  { kind: 'Txn', compares: [], success: [put('c', 'newer'), del('a', 'c')], failure: [] },
];
const revokedLease: Command[] = [
  { kind: 'LeaseGrant', id: 1n, ttlSeconds: 60 },
  ...['a', 'b', 'c'].map((key) => put(key, 'leased', { lease: 1n })),
  { kind: 'LeaseRevoke', id: 1n },
];

const steps = fc.oneof(
  { weight: 8, arbitrary: fc.array(keyCommands, { minLength: 1, maxLength: 4 }) },
  { weight: 1, arbitrary: fc.constantFrom(mixedRevision, revokedLease) },
  { weight: 8, arbitrary: fc.constantFrom('Compact', 'Erase', 'Erase', 'Settle') },
  { weight: 1, arbitrary: fc.constantFrom('Restart', 'InstallSnapshot') },
);

function modelBytes(model: Model): number {
  const later = [...model.events].flatMap(([revision, events]) => (revision >= model.compactedRevision ? events : []));
  const compacted = [...(model.states.get(model.compactedRevision)?.values() ?? [])];
  const versions = [
    ...compacted.filter(({ modRevision }) => modRevision < model.compactedRevision),
    ...later.filter(({ kind }) => kind === 'Put').map(({ item }) => item),
  ];
  let bytes = EMPTY_STORE_BYTES + RECORD_BYTES * model.leases.size;
  for (const { key, value } of versions) bytes += RECORD_BYTES + key.length + value.length;
  return bytes;
}

async function recountBytes({ store, engine }: StoreUnderTest): Promise<number> {
  await store.writeBack();
  const copy = await Store.open(await copyOf(engine), { ...STORE_OPTIONS, tracksSize: true });
  while (copy.isCountingSize) await copy.background.compactStep(1000);
  return copy.retainedBytes;
}

test('the size matches the model and a recount, wherever restarts, snapshots and background steps fall', () =>
  fc.assert(
    fc.property(storeOptions, fc.array(steps, { maxLength: 50, size: 'max' }), async (options, script) => {
      const subject = await StoreUnderTest.create(options);
      // The leader erases nothing, so its snapshot restores versions that the subject has subtracted.
      const leader = await StoreUnderTest.create();
      const model = new Model();
      const apply = async (commands: readonly Command[]): Promise<void> => {
        for (const [n, command] of commands.entries()) model.apply(entry(subject.store.appliedIndex + 1 + n, command));
        await subject.applyAll(commands);
        await leader.applyAll(commands);
      };
      for (const step of script) {
        if (typeof step !== 'string') await apply(step);
        else if (step === 'Compact') await apply([{ kind: 'Compact', revision: model.revision }]);
        else if (step === 'Erase') await subject.store.background.compactStep(2);
        else if (step === 'Settle') await subject.store.background.settleStep(2);
        else if (step === 'Restart') await subject.reopen(options);
        else {
          await leader.store.writeBack();
          await subject.restartFrom(await copyOf(leader.engine), options);
        }
      }
      await subject.store.settle();
      await subject.compactFully();
      assert.equal(subject.store.retainedBytes, modelBytes(model));
      assert.equal(subject.store.retainedBytes, await recountBytes(subject));
    }),
  ));

test('compaction looks up only the versions whose sizes did not fit in memory', async (t) => {
  const subject = await StoreUnderTest.create({ ...STORE_OPTIONS, tracksSize: true, replacedSizesBytes: 10 * 16 });
  await subject.apply(put('a', ''));
  const countLookups = async (overwrites: number): Promise<number> => {
    await subject.applyAll(Array.from({ length: overwrites }, (_, n) => put('a', 'x'.repeat(n))));
    await subject.apply({ kind: 'Compact', revision: subject.store.revision });
    const { mock } = t.mock.method(subject.engine, 'getMany');
    await subject.compactFully();
    mock.restore();
    assert.equal(subject.store.retainedBytes, await recountBytes(subject));
    return mock.calls.flatMap((call) => call.arguments[0]).length;
  };
  for (let round = 0; round < 3; round++) assert.equal(await countLookups(9), 0);
  assert.equal(await countLookups(12), 3);
});
