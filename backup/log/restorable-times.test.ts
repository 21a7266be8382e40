// @test {"suite": "integration"}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EntryKind } from '../../node/raft/types.ts';
import { encodeProposal } from '../../node/store/codec/codec.ts';
import { entry, put } from '../../node/store/testing/store-under-test.ts';
import { ArchivedLog } from '../catalog/archived-log.ts';
import { backedUpStore } from '../snapshots/testing/backed-up-store.ts';
import { readTimelines } from '../timelines/timelines.ts';
import { findLogWindow } from './restorable-times.ts';

test('the window ends with the last entry before a gap, however far back the last wall-clock time is', async (t) => {
  const { catalog, take } = await backedUpStore(t);
  const { index, taken_at } = await take();
  const window = async () => findLogWindow((await readTimelines(catalog)).at(-1)!);
  assert.equal(await window(), null);

  const wallMs = Date.parse(taken_at) + 60_000;
  const entryAt = (offset: number) => {
    const { term, proposal } = entry(
      index + offset,
      offset === 1 ? { kind: 'NoteTime', timeMs: 1, wallMs } : put('a', 'b'),
    );
    return {
      index: index + offset,
      term,
      kind: EntryKind.Normal,
      data: encodeProposal({ ...proposal!, timeMs: offset }),
    };
  };
  const log = new ArchivedLog(catalog);
  await log.add(Array.from({ length: 300 }, (_, at) => entryAt(at + 1)));
  await log.add([entryAt(400)]);
  assert.deepEqual(await window(), { from: taken_at, until: new Date(wallMs + 299).toISOString() });
});
