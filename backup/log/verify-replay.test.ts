import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { type Entry, EntryKind } from '../../node/raft/types.ts';
import { encodeProposal } from '../../node/store/codec/codec.ts';
import { entry, put } from '../../node/store/testing/store-under-test.ts';
import { ArchivedLog } from '../catalog/archived-log.ts';
import { backedUpStore } from '../snapshots/testing/backed-up-store.ts';
import { verifyReplay } from './verify-replay.ts';

/** Encodes a put as a log entry. */
function logged(index: number, key: string, value: string): Entry {
  const { term, proposal } = entry(index, put(key, value));
  return { index, term, kind: EntryKind.Normal, data: encodeProposal(proposal!) };
}

test('replaying the log onto a backup must produce the keys of the next', async (t) => {
  const { subject, catalog, scratchDirectory, take } = await backedUpStore(t);
  const archive = new ArchivedLog(catalog);
  const verify = async (record = second): Promise<string> => {
    const { hash } = await subject.store.reads.hash(record.revision);
    return (await verifyReplay(catalog, await catalog.records(), record, hash, join(scratchDirectory, 'replayed'))).id;
  };
  const first = await take();
  await subject.apply(put('a', '1'));
  await subject.apply(put('b', '2'));
  const second = await take();

  await assert.rejects(verify(first), /needs a backup older than .*: take another backup/);
  await archive.add([logged(first.index + 1, 'a', '1')]);
  await assert.rejects(verify(), /the archive ends too early/);
  await archive.add([logged(second.index + 1, 'c', '3')]);
  await assert.rejects(verify(), /the archive has a gap between them/);
  // The later entry is not part of any backup yet.
  await archive.add([logged(second.index, 'b', '2'), logged(second.index + 1, 'c', '3')]);
  assert.equal(await verify(), first.id);

  await subject.apply(put('c', 'not what the log says'));
  const third = await take();
  await assert.rejects(verify(third), /onto .* produces different keys than /);
});
