import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../../../test/harness/manual-clock.ts';
import { spinUntil } from '../../../test/harness/spin-until.ts';
import { EntryKind } from '../../raft/types.ts';
import { NO_CLIENTS } from '../../store/apply/responses.ts';
import { BY_MEMBER } from '../../store/cluster/auth/proposer.ts';
import { encodeProposal } from '../../store/codec/codec.ts';
import { Store } from '../../store/store.ts';
import { bootstrappedEngine, put, range, STORE_OPTIONS, StoreUnderTest } from '../../store/testing/store-under-test.ts';
import type { Txn } from '../../store/types.ts';
import { silentObserver } from '../api/observer.ts';
import { Applier } from './applier.ts';

test('after an entry fails to apply, nothing else runs and no caller blocks', async () => {
  const failures: unknown[] = [];
  const store = await Store.open(await bootstrappedEngine(), STORE_OPTIONS);
  const applier = new Applier(store, new ManualClock(), silentObserver, {
    waitingClients: () => NO_CLIENTS,
    entriesApplied: () => assert.fail('nothing was applied'),
    configurationApplied: async () => {},
    fatal: (error) => failures.push(error),
  });
  applier.apply([{ index: 2, term: 1, kind: EntryKind.Normal, data: Buffer.from([255, 0, 0]) }]);
  const waiting = applier.between(async () => assert.fail('the state is not that of a whole batch'));
  await assert.rejects(waiting, /255/);
  await assert.rejects(
    applier.between(async () => {}),
    /255/,
  );
  assert.equal(failures.length, 1);
  await applier.stop();
});

test('the results of a batch are limited in size, and the remaining entries follow in order', async () => {
  const subject = await StoreUnderTest.create();
  const value = 'x'.repeat(1 << 20);
  for (let n = 0; n < 10; n += 1) await subject.apply(put(`k${n}`, value));
  const batches: number[][] = [];
  const applier = new Applier(subject.store, new ManualClock(), silentObserver, {
    waitingClients: () => NO_CLIENTS,
    entriesApplied: (entries, results) => {
      assert.equal(results.length, entries.length);
      for (const result of results) assert.equal(result?.kind === 'Txn' && result.results[0]?.kind, 'Range');
      batches.push(entries.map(({ index }) => index));
    },
    configurationApplied: async () => {},
    fatal: assert.fail,
  });
  const success = Array.from({ length: 10 }, (_, n) => range(`k${n}`));
  const all: Txn = { kind: 'Txn', compares: [], success, failure: [] };
  const first = subject.store.appliedIndex + 1;
  const data = encodeProposal({
    origin: 1,
    sequence: 1,
    timeMs: 0,
    idempotency: null,
    proposer: BY_MEMBER,
    command: all,
  });
  applier.apply(Array.from({ length: 5 }, (_, n) => ({ index: first + n, term: 1, kind: EntryKind.Normal, data })));
  await applier.between(async () => {});
  await spinUntil(() => !applier.isApplying);
  assert.deepEqual(batches, [[first, first + 1], [first + 2, first + 3], [first + 4]]);
  const older = await Store.open(await bootstrappedEngine(), STORE_OPTIONS);
  assert.throws(() => applier.replaceStore(older), /snapshot 1 is older/);
});

test('the revision after an entry is reported even if the entry is queued among others', async () => {
  const { store } = await StoreUnderTest.create();
  const applier = new Applier(store, new ManualClock(), silentObserver, {
    waitingClients: () => NO_CLIENTS,
    entriesApplied: () => {},
    configurationApplied: async () => {},
    fatal: assert.fail,
  });
  const { appliedIndex, appliedTerm: term, revision } = store;
  const after = (count: number) => ({ index: appliedIndex + count, term });
  const superseded = applier.revisionAfter(after(1));
  const awaited = applier.revisionAfter(after(3));
  const data = encodeProposal({
    origin: 1,
    sequence: 1,
    timeMs: 0,
    idempotency: null,
    proposer: BY_MEMBER,
    command: put('key', 'value'),
  });
  applier.apply([1, 2, 3, 4, 5].map((count) => ({ ...after(count), kind: EntryKind.Normal, data })));
  assert.deepEqual(await Promise.all([superseded, awaited]), [null, revision + 3]);
  assert.equal(await applier.revisionAfter(after(5)), revision + 5);
  assert.equal(await applier.revisionAfter(after(4)), null, 'the store is past this entry');
  assert.equal(await applier.revisionAfter({ ...after(5), term: term + 1 }), null, 'the store applied another entry');
});
