import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { ManualClock } from '../../../test/harness/manual-clock.ts';
import type { Engine } from '../../store/engine/engine.ts';
import { attachmentTable, currentTable } from '../../store/engine/layout/row-keys.ts';
import { del, put, StoreUnderTest } from '../../store/testing/store-under-test.ts';
import type { Command } from '../../store/types.ts';
import { silentObserver } from '../api/observer.ts';
import { Housekeeping } from './housekeeping.ts';

/** The number of reclamations after these commands and a compaction of all history. */
async function reclaimsAfter(commands: readonly Command[], elapsedMs = 3_600_000): Promise<number> {
  const subject = await StoreUnderTest.create();
  await subject.applyAll(commands);
  await subject.apply({ kind: 'Compact', revision: subject.store.revision });
  let reclaims = 0;
  subject.engine.reclaim = async () => {
    reclaims += 1;
    return 0;
  };
  const clock = new ManualClock();
  const housekeeping = new Housekeeping({
    clock,
    observer: silentObserver,
    throttleForClients: () => async () => {},
    store: () => subject.store,
    engine: () => subject.engine,
    freeBytes: async () => 1e9,
    fatal: (error) => assert.fail(String(error)),
  });
  await housekeeping.erase();
  clock.advance(elapsedMs);
  housekeeping.tick(false);
  await turn();
  await housekeeping.hold();
  return reclaims;
}

test('disk space is reclaimed only after a compaction that erased rows', async () => {
  const added = [put('a', '1'), put('b', '1'), put('c', '1')];
  assert.equal(await reclaimsAfter(added), 0);
  assert.equal(await reclaimsAfter([...added, put('a', '2')]), 1);
  assert.equal(await reclaimsAfter([...added, del('a')]), 1);
});

test('disk space is reclaimed immediately only if the compaction erased much of the store', async () => {
  const added = [put('a', '1'), put('b', '1'), put('c', '1')];
  assert.equal(await reclaimsAfter([...added, put('a', '2')], 0), 0);
  assert.equal(await reclaimsAfter([...added, put('a', '2'), put('b', '2')], 0), 1);
});

test('deleted keys are reclaimed without a history compaction, and both kinds of compaction are logged', async (t) => {
  const subject = await StoreUnderTest.create({ maxQueuedBytesPerWatch: 1 });
  await subject.applyAll([...Array.from({ length: 1000 }, (_, n) => put(`k${n}`, '')), del('k', 'l')]);
  const reclaim = t.mock.method(subject.engine as Engine, 'reclaim');
  const logged: unknown[] = [];
  const housekeeping = new Housekeeping({
    clock: new ManualClock(),
    observer: { ...silentObserver, log: (_level, event, fields) => logged.push({ event, ...fields }) },
    throttleForClients: () => async () => {},
    store: () => subject.store,
    engine: () => subject.engine,
    freeBytes: async () => 1e9,
    fatal: (error) => assert.fail(String(error)),
  });
  housekeeping.tick(false);
  assert.deepEqual(reclaim.mock.calls[0]?.arguments[0].tables, [attachmentTable(), currentTable()]);
  await subject.apply({ kind: 'Compact', revision: 1002 });
  await housekeeping.erase();
  assert.deepEqual(logged, [
    { event: 'space_reclaimed', scope: 'keys', duration_ms: 0 },
    { event: 'compaction_finished', revision: 1002, erased_events: 1000, duration_ms: 0 },
  ]);
});

test('the cache fill rests only while work remains, and a stop does not wait for the rest', async (t) => {
  const { store, engine } = await StoreUnderTest.create();
  const step = t.mock.method(store.background, 'loadCacheStep', async () => false);
  const rest = t.mock.fn(() => new Promise<void>(() => {}));
  const housekeeping = new Housekeeping({
    clock: new ManualClock(),
    observer: silentObserver,
    throttleForClients: () => rest,
    store: () => store,
    engine: () => engine,
    freeBytes: async () => 1e9,
    fatal: (error) => assert.fail(String(error)),
  });
  const restsAfterTick = async (): Promise<number> => {
    housekeeping.tick(false);
    await turn();
    return rest.mock.callCount();
  };
  assert.equal(await restsAfterTick(), 0);
  step.mock.mockImplementation(async () => true);
  assert.equal(await restsAfterTick(), 1);
  await housekeeping.hold();
});
