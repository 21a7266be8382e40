import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { EntryKind } from '../../node/raft/types.ts';
import { encodeProposal } from '../../node/store/codec/codec.ts';
import { putReplication } from '../../node/store/layout/replication-rows.ts';
import { NO_FOLLOWER } from '../../node/store/replication/state.ts';
import { entry, put } from '../../node/store/testing/store-under-test.ts';
import { ArchivedLog } from '../catalog/archived-log.ts';
import { backedUpStore } from '../snapshots/testing/backed-up-store.ts';
import { type Restored, restore } from './restore.ts';

test('skips a backup with entries after the time, whatever its own timestamp says', async (t) => {
  const { subject, catalog, scratchDirectory, take } = await backedUpStore(t);
  let restores = 0;
  const restoreTo = async (time: number): Promise<Restored> => {
    const file = join(scratchDirectory, `${++restores}.snapshot`);
    return restore({ catalog, records: await catalog.records(), to: new Date(time), scratchDirectory, file });
  };
  const began = Date.now();
  const first = await take();
  // The leader's clock is one hour ahead of the backup client's.
  await subject.apply({ kind: 'NoteTime', timeMs: 0, wallMs: began + 3_600_000 });
  await subject.apply(put('a', 'later'));
  const second = await take();

  const between = await restoreTo(began + 1_800_000);
  assert.deepEqual([between.record.id, between.revision, between.isTarget], [first.id, first.revision, false]);
  const after = await restoreTo(began + 7_200_000);
  assert.deepEqual(
    [after.record.id, after.revision, after.writtenAt],
    [second.id, second.revision, new Date(began + 3_600_000)],
  );
  await assert.rejects(restoreTo(began - 1000), /no backup was taken before that time: the oldest was taken at /);
});

test('refuses a state in which a standby had no complete copy', async (t) => {
  const { subject, catalog, scratchDirectory, take } = await backedUpStore(t);
  await subject.store.writeBack();
  const role = { state: 'Copying', source: 'c2', synced: null } as const;
  await subject.engine.write(putReplication({ role, follower: NO_FOLLOWER }));
  const { index } = await take();
  const { term, proposal } = entry(index + 1, { kind: 'NoteTime', timeMs: 0, wallMs: 1 });
  const data = encodeProposal(proposal!);
  await new ArchivedLog(catalog).add([{ index: index + 1, term, kind: EntryKind.Normal, data }]);
  const file = join(scratchDirectory, 'restored.snapshot');
  await assert.rejects(
    restore({ catalog, records: await catalog.records(), to: Number.POSITIVE_INFINITY, scratchDirectory, file }),
    /standby without a complete copy of its source/,
  );
});
