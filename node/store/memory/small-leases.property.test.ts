// @test {"suite": "integration"}

import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../../test/fast-check.ts';
import { attachmentRange, keyOfAttachment } from '../engine/layout/row-keys.ts';
import { deletionOf } from '../keys/key-event.ts';
import type { Store } from '../store.ts';
import { smallLeaseLimits } from '../testing/arbitraries.ts';
import { replayOf } from '../testing/replays.ts';
import {
  applyAll,
  applyBatch,
  copyOf,
  del,
  entry,
  put,
  REFERENCE_OPTIONS,
  rowsInCommon,
  STORE_OPTIONS,
  StoreUnderTest,
} from '../testing/store-under-test.ts';
import type { Command, CommittedEntry, KeyEvent, LeaseId } from '../types.ts';

const IDS = [1n, 2n, 3n];
const KEYS = ['a', 'b', 'c', 'd', 'ee', 'f', 'é'];
const SOURCE = 'another cluster';
const MAX_COUNT = 3;

const ids = fc.constantFrom(...IDS);
const idsOrNone = fc.constantFrom(...IDS, 0n);
const keys = fc.constantFrom(...KEYS);
const grant = (id: LeaseId): Command => ({ kind: 'LeaseGrant', id, ttlSeconds: 60 });
const revoke = (id: LeaseId): Command => ({ kind: 'LeaseRevoke', id });
const checkpoint = (id: LeaseId): Command => ({ kind: 'LeaseCheckpoint', leases: [{ id, remainingSeconds: 30 }] });

const puts = fc
  .tuple(keys, fc.oneof({ weight: 6, arbitrary: idsOrNone }, fc.constant('Keep' as const)))
  .map(([key, lease]) => put(key, 'x', { lease }));
const deletes = fc.tuple(keys, fc.constantFrom(null, null, 'd', '\0')).map(([key, end]) => del(key, end));
/** A transaction fails as a whole if it names a missing lease, or writes a key twice. */
const txns = fc
  .array(fc.oneof({ weight: 4, arbitrary: puts }, deletes), { minLength: 2, maxLength: 4 })
  .map((success): Command => ({ kind: 'Txn', compares: [], success, failure: [] }));

/** Makes commands that fit the state before their batch. */
type Commands = (store: Store) => readonly Command[];

/** A counterexample shows the drawn value instead of the function. */
function commandsFrom<T>(
  values: fc.Arbitrary<T>,
  make: (drawn: T, store: Store) => readonly Command[],
): fc.Arbitrary<Commands> {
  return values.map((drawn) =>
    Object.assign((store: Store) => make(drawn, store), { [fc.toStringMethod]: () => fc.stringify(drawn) }),
  );
}

const fixed = (commands: fc.Arbitrary<readonly Command[]>): fc.Arbitrary<Commands> =>
  commandsFrom(commands, (drawn) => drawn);

const expiries = commandsFrom(fc.record({ due: fc.subarray(IDS) }), ({ due }, store) => [
  { kind: 'LeaseExpire', leases: [...store.leases()].filter(({ id }) => due.includes(id)) },
]);

const batches = fc.array(
  fc.oneof(
    { weight: 10, arbitrary: fixed(fc.tuple(puts)) },
    { weight: 3, arbitrary: fixed(fc.tuple(txns)) },
    { weight: 2, arbitrary: fixed(fc.tuple(deletes)) },
    { weight: 3, arbitrary: fixed(ids.map((id) => [grant(id)])) },
    { weight: 1, arbitrary: fixed(ids.map((id) => [revoke(id)])) },
    { weight: 2, arbitrary: fixed(ids.map((id) => [revoke(id), grant(id)])) },
    { weight: 1, arbitrary: fixed(ids.map((id) => [checkpoint(id)])) },
    { weight: 2, arbitrary: expiries },
  ),
  { minLength: 1, maxLength: 6 },
);

/** Enough deletes for a standby to treat their revision as a large delete. */
const ABSENT_KEYS = Array.from({ length: 1001 }, (_, n) => `absent/${n}`);

/** The cluster becomes a standby, copies one revision, and is promoted. */
const standbys = commandsFrom(
  fc.record({
    changed: fc.uniqueArray(fc.tuple(keys, fc.option(idsOrNone)), { selector: ([key]) => key }),
    granted: fc.subarray(IDS),
    endedLeases: fc.subarray(IDS),
    isLargeDelete: fc.boolean(),
  }),
  ({ changed, granted, endedLeases, isLargeDelete }, { revision: previous }) => {
    const revision = previous + 1;
    const deletion = (key: string): KeyEvent => deletionOf(Buffer.from(key), revision);
    const replacement = (key: string, lease: LeaseId): KeyEvent => ({
      kind: 'Put',
      item: { ...deletion(key).item, createRevision: revision, version: 1, lease },
    });
    const events = isLargeDelete
      ? [...changed.map(([key]) => key), ...ABSENT_KEYS].map(deletion)
      : changed.flatMap(([key, lease]) => [deletion(key), ...(lease === null ? [] : [replacement(key, lease)])]);
    const leases = granted.map((id) => ({ id, ttlSeconds: 60 }));
    return [
      { kind: 'Follow', source: SOURCE, revision: previous, mayLack: false, auth: null },
      { ...replayOf(SOURCE, previous, revision), events, leases, endedLeases },
      { kind: 'Follow', source: null, revision, mayLack: false, auth: null },
    ];
  },
);

/** A restart stands for a snapshot installation, a restore and an import too: each opens a new store on an engine. */
const steps = fc.oneof(
  { weight: 20, arbitrary: batches },
  { weight: 2, arbitrary: fc.tuple(standbys) },
  { weight: 3, arbitrary: fc.constantFrom('Restart' as const, 'Crash' as const, 'Settle' as const) },
);

const plans = fc.record({
  steps: fc.array(steps, { minLength: 5, maxLength: 25, size: 'max' }),
  smallLeases: smallLeaseLimits,
  maxHeldEvents: fc.constantFrom(5000, 5000, 1, 2, 4),
  readsDuringBatches: fc.boolean(),
});

test('after every batch, the keys of each lease are those that a scan finds', async () => {
  await fc.assert(
    fc.property(plans, async ({ steps: planned, readsDuringBatches, ...thresholds }) => {
      const options = { ...STORE_OPTIONS, ...thresholds };
      const subject = await StoreUnderTest.create(options);
      const reference = await StoreUnderTest.create(REFERENCE_OPTIONS);
      const log: CommittedEntry[] = [];
      let scanned = await scanLeases(reference);

      const apply = async (commands: readonly Command[]): Promise<void> => {
        const { store } = subject;
        const entries = commands.map((command, n) => entry(store.appliedIndex + 1 + n, command));
        log.push(...entries);
        while (entries.length > 0) {
          const before = { index: store.appliedIndex, scanned };
          const applying = applyBatch(store, entries);
          const reads = readsDuringBatches ? await readUntil(applying, store) : [];
          const results = await applying;
          assert.deepEqual(results, await applyAll(reference.store, entries.splice(0, results.length)));
          scanned = await scanLeases(reference);
          for (const { id, keyTexts, fromIndex, toIndex } of reads) {
            const allowed = [fromIndex, toIndex].map((at) => (at === before.index ? before.scanned : scanned).get(id));
            assert.ok(allowed.includes(keyTexts), `lease ${id} had [${keyTexts}] during a batch`);
          }
          await assertSameKeys(store, scanned);
        }
      };

      await apply(IDS.map(grant));
      for (const step of planned) {
        if (step === 'Settle') await subject.store.background.settleStep(1);
        else if (step === 'Restart') await subject.reopen(options);
        else if (step === 'Crash') {
          await subject.restartFrom(await copyOf(subject.engine), options);
          await applyAll(subject.store, log.slice(subject.store.appliedIndex - 1));
          await assertSameKeys(subject.store, scanned);
        } else await apply(step.flatMap((commands) => commands(reference.store)));
      }
      await apply(IDS.map(revoke));
      await subject.store.settle();
      await subject.store.writeBack();
      assert.deepEqual(rowsInCommon(subject.engine), rowsInCommon(reference.engine));
    }),
    { numRuns: 150 },
  );
});

/** The keys of each lease, joined by commas. */
type Scanned = ReadonlyMap<LeaseId, string>;

async function scanLeases({ store, engine }: StoreUnderTest): Promise<Scanned> {
  await store.settle();
  await store.writeBack();
  const scanned = new Map<LeaseId, string>();
  for (const id of IDS) {
    const rows = await engine.scan(attachmentRange(id), { limit: KEYS.length });
    scanned.set(id, rows.map(({ key }) => keyOfAttachment(key)).join());
  }
  return scanned;
}

/** Skips ended leases. Reading them would empty the write buffer, and leave nothing for a crash to lose. */
async function assertSameKeys(store: Store, scanned: Scanned): Promise<void> {
  const existing = IDS.filter((id) => store.lease(id) !== null);
  const counts = await store.reads.countLeaseKeys(existing, MAX_COUNT);
  for (const id of existing) {
    const found = await store.reads.leaseKeys(id);
    assert.equal(found.join(), scanned.get(id), `the keys of lease ${id}`);
    // A count may include the keys under a range tombstone.
    if (store.isSettled) assert.equal(counts.get(id), Math.min(MAX_COUNT, found.length));
  }
}

type Read = { readonly id: LeaseId; readonly keyTexts: string; readonly fromIndex: number; readonly toIndex: number };

/** Reads the keys of all leases repeatedly, and records the applied index before and after each read. */
async function readUntil(end: Promise<unknown>, store: Store): Promise<Read[]> {
  let hasEnded = false;
  const stop = (): void => {
    hasEnded = true;
  };
  end.then(stop, stop);
  const reads: Read[] = [];
  const readRepeatedly = async (id: LeaseId): Promise<void> => {
    while (!hasEnded) {
      const fromIndex = store.appliedIndex;
      const keyTexts = (await store.reads.leaseKeys(id)).join();
      reads.push({ id, keyTexts, fromIndex, toIndex: store.appliedIndex });
    }
  };
  await Promise.all(IDS.map(readRepeatedly));
  return reads;
}
