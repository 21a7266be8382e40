/** Applies entries that each touch every key of a store on RocksDB. Arguments: a directory and the number of keys. */
import assert from 'node:assert/strict';
import { FORMAT } from '../../formats/data-formats.ts';
import { bootstrapRows } from '../../store/engine/initial-state.ts';
import { Store } from '../../store/store.ts';
import { applyBatch, del, entry, INITIAL_MEMBERS, put, range } from '../../store/testing/store-under-test.ts';
import type { Command, Txn } from '../../store/types.ts';
import { openRocksDbEngine } from '../rocksdb-engine.ts';

const keyCount = Number(process.argv[3]);
const engine = await openRocksDbEngine(process.argv[2]!);
await engine.write(bootstrapRows({ clusterId: 'c1', format: FORMAT, membership: INITIAL_MEMBERS }));
let store = await Store.open(engine, { maxQueuedBytesPerWatch: 1 });
const txn = (...success: Txn['success']): Txn => ({ kind: 'Txn', compares: [], success, failure: [] });

async function apply(command: Command, key?: string): Promise<void> {
  const idempotency = key === undefined ? null : { key, fingerprint: Buffer.alloc(32) };
  const [result] = await applyBatch(store, [entry(store.appliedIndex + 1, command, { idempotency })], {
    encode: (items) => Buffer.concat(items.map((item) => item.key)),
  });
  assert.notEqual(result?.kind, 'Failed');
}

await apply({ kind: 'LeaseGrant', id: 7n, ttlSeconds: 60 });
for (let first = 0; first < keyCount; first += 100) {
  await apply(txn(...Array.from({ length: 100 }, (_, n) => put(`k${first + n}`, '', { lease: n === 0 ? 0n : 7n }))));
}
while (await store.background.indexKeysStep(1000));
await store.writeBack();
// A member that replays its log has not measured its largest item yet.
store = await Store.open(engine, { maxQueuedBytesPerWatch: 1 });
const sort = { target: 'Create', descending: true } as const;
await apply(txn(put('a', ''), range('k', 'l', { sort, limit: 1 })));
await apply(txn(put('a', ''), range('k', 'l', { sort, keysOnly: true })), 'sorted');
await apply({ kind: 'LeaseRevoke', id: 7n });
await apply({ ...del('k', 'l'), returnPrevious: true });
console.log((await store.reads.range(range('a', 'z'))).count);
await engine.close();
