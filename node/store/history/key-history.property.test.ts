import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../../test/fast-check.ts';
import { AUTHORS_FORMAT } from '../../formats/data-formats.ts';
import { keyProposals, keys } from '../testing/arbitraries.ts';
import { Model } from '../testing/model.ts';
import { applyAll, entry, STORE_OPTIONS, StoreUnderTest } from '../testing/store-under-test.ts';
import type { KeyChange } from './key-history.ts';

const WALL_MS = 1_766_000_000_000;

/** Reads the whole history of a key, page by page. */
async function historyOf({ store }: StoreUnderTest, key: Buffer, limit: number): Promise<KeyChange[]> {
  const changes: KeyChange[] = [];
  for (let from = null; ;) {
    const page = await store.reads.history(key, { from, limit, maxBytes: 2000 });
    assert.ok(page.changes.length <= limit);
    changes.push(...page.changes);
    if (page.next === null) return changes;
    from = page.next as never;
  }
}

/** A key's history according to the model. */
function expectedOf(model: Model, key: Buffer): KeyChange[] {
  return model.historyOf(key).map(({ event: { kind, item }, proposal: { user = null, timeMs, command } }) => {
    const isLeaseEnd = command.kind === 'LeaseExpire';
    const time = { wallMs: WALL_MS + timeMs, isLatest: false };
    return { kind, item, user: isLeaseEnd ? null : user, isLeaseEnd, time };
  });
}

const users = fc.constantFrom('ann', 'deploy', 'kube-apiserver-etcd-client');
const batches = fc.array(fc.array(fc.tuple(keyProposals, users), { minLength: 1, maxLength: 8 }), {
  minLength: 1,
  maxLength: 8,
});
const between = fc.constantFrom('Reopen', 'CompactSome', 'SettleSome', 'Nothing');

test('history reports the author and time of each version across large deletes, compaction and restarts', async () => {
  const heldEvents = fc.constantFrom(5000, 1, 2, 4);
  const asked = fc.array(keys, { minLength: 1, maxLength: 4 });
  await fc.assert(
    fc.property(batches, fc.array(between), heldEvents, asked, async (planned, steps, maxHeldEvents, wanted) => {
      const options = { ...STORE_OPTIONS, maxHeldEvents };
      const subject = await StoreUnderTest.create(options, AUTHORS_FORMAT);
      const model = new Model();
      await subject.apply({ kind: 'NoteTime', timeMs: 0, wallMs: WALL_MS });
      for (const [n, proposals] of planned.entries()) {
        const first = subject.store.appliedIndex + 1;
        const entries = proposals.map(([{ command, idempotency }, user], at) => {
          const author = command.kind === 'LeaseExpire' ? {} : { user };
          return entry(first + at, command, { idempotency, timeMs: 1000 * (first + at), ...author });
        });
        await applyAll(subject.store, entries);
        for (const one of entries) model.apply(one);
        if (steps[n] === 'Reopen') await subject.reopen(options);
        else if (steps[n] === 'CompactSome') await subject.store.background.compactStep(4);
        else if (steps[n] === 'SettleSome') await subject.store.background.settleStep(1);
        for (const key of wanted) {
          assert.deepEqual(await historyOf(subject, key, 1 + (n % 3)), expectedOf(model, key));
        }
      }
    }),
    { numRuns: 80 },
  );
});
