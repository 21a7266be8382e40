import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Entry, EntryKind } from '../../raft/types.ts';
import { BY_MEMBER } from '../../store/cluster/auth/proposer.ts';
import { encodeProposal } from '../../store/codec/codec.ts';
import { Store } from '../../store/store.ts';
import {
  bootstrappedEngine,
  del,
  INITIAL_MEMBERS,
  put,
  range,
  STORE_OPTIONS,
  StoreUnderTest,
} from '../../store/testing/store-under-test.ts';
import type { Command } from '../../store/types.ts';
import { initializeState, snapshotHeaderOf } from './stored-state.ts';

function logged(index: number, command: Command): Entry {
  const data = encodeProposal({
    origin: 1,
    sequence: index,
    timeMs: 0,
    idempotency: null,
    proposer: BY_MEMBER,
    command,
  });
  return { term: 1, index, kind: EntryKind.Normal, data };
}

test('a survivor applies its whole log even if the results exceed the batch limit', async () => {
  const engine = await bootstrappedEngine();
  const readAll: Command = { kind: 'Txn', compares: [], success: [range('k', 'l')], failure: [] };
  const values = Array.from({ length: 9 }, (_, n) => put(`k${n}`, 'x'.repeat(1 << 20)));
  const commands = [...values, readAll, readAll, put('last', '1')];
  await initializeState(engine, {
    kind: 'Recovery',
    record: { clusterId: 'c2', nonce: 'n' },
    memberId: 1,
    tail: commands.map((command, n) => logged(n + 2, command)),
  });
  const store = await Store.open(engine, STORE_OPTIONS);
  assert.equal(store.appliedIndex, commands.length + 1);
  assert.equal((await store.reads.range(range('last'))).count, 1);
});

test('a state has a snapshot header except during a large delete', async () => {
  const subject = await StoreUnderTest.create({ ...STORE_OPTIONS, maxHeldEvents: 10 });
  const { store, engine } = subject;
  await subject.applyAll([...Array.from({ length: 30 }, (_, n) => put(`k${n}`, 'x')), del('k', 'l')]);
  await store.writeBack();
  assert.equal(await snapshotHeaderOf(engine), null);
  await store.settle();
  await store.writeBack();
  const { format, clusterId, revision } = store;
  const expected = { format, clusterId, index: 32, term: 1, membership: INITIAL_MEMBERS, revision };
  assert.deepEqual(await snapshotHeaderOf(engine), expected);
});
