import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiReplication, ApiReplicationChange } from '../../client/api/replication.ts';
import { systemClock } from '../../platform/runtime/clock.ts';
import type { SourceRole } from '../clusters/source.ts';
import { fakeSession } from '../testing/fake-session.ts';
import { SyncRecorder } from './sync-recorder.ts';

const NOW_MS = Date.parse('2026-12-18T14:05:00Z');
const SYNC_MS = 250;
const following = { state: 'Following', complete: true, epoch: 1 } as const;
const fenced: SourceRole = { source: 'c3', replication: { ...following, state: 'Fenced' } };
const lagging = (ageMs: number): SourceRole => ({
  source: 'c3',
  replication: { ...following, synced: { revision: 7, time: new Date(NOW_MS - ageMs).toISOString() } },
});

/** Records one sync for each role of the source. Returns the age of each `Synced`, the other changes, and the messages. */
async function record(roles: readonly SourceRole[], own: Partial<ApiReplication> = {}) {
  const recorded: (number | string)[] = [];
  let nowMs = 0;
  const pending = [...roles];
  const session = await fakeSession({
    standby: {
      cluster: async () => ({ cluster_id: 'c2' }),
      followed: async () => ({ source: 'c1', replication: { ...following, ...own } }),
      changeReplication: async (change: ApiReplicationChange) =>
        recorded.push(change.kind === 'Synced' ? change.age_ms : change.kind),
    },
    connection: { role: async () => pending.shift() },
    context: {
      clock: { ...systemClock, nowMs: () => nowMs, wallMs: () => NOW_MS },
      onMessage: () => void recorded.push('message'),
    },
  });
  const recorder = new SyncRecorder(session, true);
  for (const _ of roles) {
    await recorder.record(async () => {
      nowMs += SYNC_MS;
      return 7;
    });
  }
  return recorded;
}

test("a sync counts from its start, or from the source's own last sync if that is earlier", async () => {
  assert.deepEqual(await record([{ source: null }, lagging(10), lagging(5000)]), [SYNC_MS, SYNC_MS, 5000]);
});

test('a stalled source is reported at each sync, but a sync is recorded only after progress', async () => {
  const recorded = await record([lagging(90_000), lagging(90_000), lagging(80_000)]);
  assert.deepEqual(recorded, [90_000, 'Report', 'message', 'Report', 80_000, 'Report']);
});

test('a sync with a fenced source is recorded only to complete a copy, and claims no time', async () => {
  assert.deepEqual(await record([fenced]), ['Report', 'message']);
  for (const own of [{ state: 'Copying' }, { may_recopy: true }] as const)
    assert.deepEqual(await record([fenced], own), [Number.MAX_SAFE_INTEGER, 'Report', 'message']);
});
