import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EntryKind } from '../../node/raft/types.ts';
import { encodeProposal } from '../../node/store/codec/codec.ts';
import { del, entry, put } from '../../node/store/testing/store-under-test.ts';
import type { Command, Proposal } from '../../node/store/types.ts';
import { ArchivedLog } from '../catalog/archived-log.ts';
import { backedUpStore } from '../snapshots/testing/backed-up-store.ts';
import { visitChanges } from './changes.ts';

const DAY_MS = 86_400_000;

test('reports the authors of changes, and the gaps in the archived log', async (t) => {
  const { subject, catalog, scratchDirectory, take } = await backedUpStore(t);
  const archive = new ArchivedLog(catalog);
  const began = Date.now();
  const dayOf = (day: number): string => new Date(began + day * DAY_MS).toISOString();
  /** Applies a command one hour into a day. */
  const write = async (
    day: number,
    command: Command,
    more: Partial<Proposal> = {},
    isArchived = true,
  ): Promise<void> => {
    const timeMs = day * DAY_MS + 3_600_000;
    for (const one of [{ kind: 'NoteTime', timeMs, wallMs: began + timeMs } as const, command]) {
      const { index, term, proposal } = entry(subject.store.appliedIndex + 1, one, { timeMs, ...more });
      await subject.store.apply([{ index, term, isConfiguration: false, proposal }]);
      const data = encodeProposal(proposal!);
      if (isArchived) await archive.add([{ index, term, kind: EntryKind.Normal, data }]);
    }
  };
  const changes = async (since: number): Promise<string[]> => {
    const reported: string[] = [];
    await visitChanges({
      catalog,
      records: (await catalog.records()).map((record, n) => ({ ...record, taken_at: dayOf(n === 0 ? 0 : 5.5) })),
      since: new Date(began + since * DAY_MS),
      scratchDirectory,
      isWanted: (key) => key.toString().startsWith('config/'),
      visit: (some) => {
        for (const { type, item, user, time } of some) {
          const day = Math.floor((Date.parse(time!) - began) / DAY_MS);
          reported.push(`day ${day}: ${type} ${item.key} by ${user ?? 'nobody'}`);
        }
      },
      unknownBefore: () => void reported.push('a gap'),
    });
    return reported;
  };

  await take();
  await write(1, put('config/colour', 'red'), { user: 'ann' });
  await write(2, put('other', 'x'), { user: 'ann' });
  await write(3, del('config/colour'), { user: 'deploy' });
  // The archive keeps history that the cluster has compacted.
  await write(4, { kind: 'Compact', revision: subject.store.revision });
  await write(4, put('config/size', 'x'.repeat(2000)));
  const all = [
    'day 1: put config/colour by ann',
    'day 3: delete config/colour by deploy',
    'day 4: put config/size by nobody',
  ];
  assert.deepEqual(await changes(0.5), all);
  assert.deepEqual(await changes(2), all.slice(1));
  assert.deepEqual(await changes(-1), ['a gap', ...all]);

  await write(5, put('config/lost', 'x'), { user: 'ann' }, false);
  await take();
  await write(6, put('config/colour', 'blue'), { user: 'ann' });
  assert.deepEqual(await changes(0.5), [...all, 'a gap', 'day 6: put config/colour by ann']);
});
