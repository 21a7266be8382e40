import assert from 'node:assert/strict';
import { test } from 'node:test';
import { REVISION_GAP } from '../../node/formats/revision-clock.ts';
import { type Entry, EntryKind } from '../../node/raft/types.ts';
import { BY_MEMBER } from '../../node/store/cluster/auth/proposer.ts';
import { encodeProposal } from '../../node/store/codec/codec.ts';
import { Store } from '../../node/store/store.ts';
import { del, put, range, StoreUnderTest } from '../../node/store/testing/store-under-test.ts';
import type { Command } from '../../node/store/types.ts';
import { replay } from './replay.ts';

/** An archive that continues the store's log with these commands. */
function archiveOf({ store }: StoreUnderTest, ...commands: readonly Command[]) {
  const entries = commands.map((command, n): Entry => {
    const proposal = { origin: 1, sequence: n + 1, timeMs: 0, idempotency: null, proposer: BY_MEMBER, command };
    return { index: store.appliedIndex + n + 1, term: 1, kind: EntryKind.Normal, data: encodeProposal(proposal) };
  });
  return {
    async *entriesAfter() {
      yield entries;
    },
  };
}

test('replay finishes a large delete, so that a snapshot can be taken', async () => {
  const options = { maxQueuedBytesPerWatch: 0 };
  const subject = await StoreUnderTest.create(options);
  await subject.applyAll(Array.from({ length: 6000 }, (_, n) => put(`k${n}`, 'x')));
  await subject.store.writeBack();
  const { engine } = subject;
  await replay(engine, archiveOf(subject, del('k', 'l')), {});
  const replayed = await Store.open(engine, options);
  assert.equal((await replayed.reads.range(range('k', 'l'))).count, 0);
  assert.equal(replayed.isSettled, true);
});

test('replay onto the backup of an empty store does not keep its keys in memory', async (t) => {
  const subject = await StoreUnderTest.create();
  const opening = t.mock.method(Store, 'open');
  await replay(subject.engine, archiveOf(subject, put('a', 'x')), {});
  const store = await opening.mock.calls[0]!.result!;
  assert.deepEqual([store.keyCount, store.cacheStats().bytes], [1, 0]);
});

test('replay does not pass the target revision at a failover', async () => {
  const subject = await StoreUnderTest.create();
  const follow = { kind: 'Follow', revision: 1, auth: null } as const;
  const archive = archiveOf(
    subject,
    { ...follow, source: 'c2', mayLack: false },
    { ...follow, source: null, mayLack: true },
    put('a', 'wanted'),
    put('a', 'a mistake'),
  );
  assert.equal(await replay(subject.engine, archive, { revision: REVISION_GAP + 2 }), REVISION_GAP + 2);
});

test('replay does not pass the target revision after the revision was raised', async () => {
  for (const revision of [1000, 1001]) {
    const subject = await StoreUnderTest.create();
    const raise = { kind: 'RaiseRevision', revision: 1000 } as const;
    const archive = archiveOf(subject, raise, put('a', 'first'), put('a', 'second'));
    assert.equal(await replay(subject.engine, archive, { revision }), revision);
  }
});
