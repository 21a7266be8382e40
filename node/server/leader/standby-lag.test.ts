import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NO_FOLLOWER, PRIMARY, type Replication } from '../../store/replication/state.ts';
import { replayOf } from '../../store/testing/replays.ts';
import { StandbyLag } from './standby-lag.ts';

const standby = (state: 'Following' | 'Copying' | 'Unverified', wallMs: number | null): Replication => ({
  role: { state, source: 'c2', synced: wallMs === null ? null : { revision: 5, wallMs } },
  follower: NO_FOLLOWER,
});

test('a new leader reports the lag since the last sync, not since its election', () => {
  const lag = new StandbyLag({ nowMs: () => 0, wallMs: () => 500_000 });
  assert.equal(lag.behindMs(standby('Following', 200_000)), 300_000);
  assert.equal(lag.behindMs(PRIMARY), 0);
});

test('only the empty replay of a follower without a session resets the lag', () => {
  let nowMs = 0;
  const lag = new StandbyLag({ nowMs: () => nowMs, wallMs: () => nowMs });
  nowMs = 9000;
  lag.replayed({ ...replayOf('c2', 1, 1), leases: [{ id: 7n, ttlSeconds: 60 }] });
  lag.replayed({ ...replayOf('c2', 1, 1), session: { epoch: 1, hasStagedDeletes: false } });
  assert.equal(lag.behindMs(standby('Copying', null)), 9000);
  lag.replayed(replayOf('c2', 5, 5));
  assert.equal(lag.behindMs(standby('Unverified', null)), 0);
});

test('a copy of unknown age has an infinite lag', () => {
  const lag = new StandbyLag({ nowMs: () => 0, wallMs: () => 500_000 });
  assert.equal(lag.behindMs(standby('Following', 0)), Number.POSITIVE_INFINITY);
});
