import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LogPosition } from '../../data-directory/types.ts';
import { type Entry, EntryKind, type PeerProgress, type RaftCore } from '../../raft/types.ts';
import { LogTruncator } from './log-truncation.ts';

/** Including the overhead, an entry counts as 1,000 bytes. */
const DATA_BYTES = 872;

/** A truncator with a limit of 64,000 bytes and a tail of 16,000, and the truncations that it made. */
function truncatorOf(restored = 0, applied = 0) {
  const at = { firstIndex: 1, applied, covered: Number.POSITIVE_INFINITY, awaitedFrom: Number.POSITIVE_INFINITY };
  const leading = {
    storeBytes: 0,
    isSpaceLow: false,
    peers: [] as Pick<PeerProgress, 'id' | 'state' | 'match' | 'next'>[],
  };
  const truncations: LogPosition[] = [];
  const flushes: number[] = [];
  const entryAt = (index: number): Entry => ({
    term: 3,
    index,
    kind: EntryKind.Normal,
    data: new Uint8Array(DATA_BYTES),
  });
  const raft = {
    status: () => ({ id: 1, firstIndex: at.firstIndex, peers: leading.peers }),
    entriesFrom: (index: number) => [entryAt(index)],
    compact: (index: number) => {
      at.firstIndex = index + 1;
    },
  } as unknown as RaftCore;
  const truncator = new LogTruncator(
    {
      raft,
      maxLogBytes: 64_000,
      logTailBytes: 16_000,
      maxAwaitedLogBytes: 200_000,
      isAwaited: (index) => index >= at.awaitedFrom,
      appliedIndex: () => Math.min(at.applied, at.covered),
      storeBytes: async () => leading.storeBytes,
      isSpaceLow: () => leading.isSpaceLow,
      flush: async () => void flushes.push(at.applied),
      truncatePrefix: async (base) => void truncations.push(base),
      fatal: (error) => assert.fail(String(error)),
    },
    Array.from({ length: restored }, (_, n) => entryAt(n + 1)),
  );
  const apply = async (entries: number, dataBytes = DATA_BYTES): Promise<void> => {
    for (let n = 0; n < entries; n += 1) {
      at.applied += 1;
      truncator.noteApplied(at.applied, 1, dataBytes);
      await new Promise(setImmediate);
    }
  };
  const tick = async (): Promise<void> => {
    truncator.tick();
    await new Promise(setImmediate);
  };
  return { at, leading, truncations, flushes, apply, tick };
}

test('an oversized log is repeatedly truncated to its tail', async () => {
  const { truncations, apply } = truncatorOf();
  await apply(64);
  assert.deepEqual(truncations, []);
  await apply(1);
  assert.deepEqual(truncations, [{ index: 49, term: 3 }]);
  await apply(48);
  assert.equal(truncations.length, 1);
  await apply(1);
  assert.deepEqual(truncations[1], { index: 98, term: 3 });
});

test('truncation waits until a follower has the entries that it would remove', async () => {
  const { at, truncations, flushes, apply } = truncatorOf();
  at.awaitedFrom = 30;
  await apply(100);
  assert.deepEqual(flushes, []);
  at.awaitedFrom = 90;
  await apply(1);
  assert.deepEqual(truncations, [{ index: 85, term: 3 }]);
});

test('a postponed truncation runs exactly once, even without new entries', async () => {
  const { at, truncations, flushes, apply, tick } = truncatorOf();
  at.awaitedFrom = 30;
  await apply(100);
  await tick();
  assert.deepEqual(flushes, []);
  at.awaitedFrom = Number.POSITIVE_INFINITY;
  await tick();
  await tick();
  assert.deepEqual(flushes, [100]);
  assert.deepEqual(truncations, [{ index: 84, term: 3 }]);
});

test('truncation stops waiting for followers once the log reaches its memory limit', async () => {
  const { at, truncations, apply } = truncatorOf();
  at.awaitedFrom = 30;
  await apply(200);
  assert.deepEqual(truncations, []);
  await apply(1);
  assert.deepEqual(truncations, [{ index: 185, term: 3 }]);
});

test('truncation does not wait for a snapshot when disk space is low', async () => {
  const { at, leading, truncations, apply, tick } = truncatorOf();
  at.awaitedFrom = 30;
  await apply(100);
  leading.isSpaceLow = true;
  await tick();
  assert.deepEqual(truncations, [{ index: 84, term: 3 }]);
});

test('the log of a large store is kept for an unavailable follower until it lags by a quarter of the store', async () => {
  const { leading, truncations, flushes, apply } = truncatorOf();
  leading.storeBytes = 400_000;
  leading.peers = [{ id: 2, state: 'Replicate', match: 30, next: 50 }];
  await apply(130);
  assert.deepEqual(flushes, []);
  await apply(1);
  assert.deepEqual(truncations, [{ index: 115, term: 3 }]);
  await apply(49);
  assert.equal(truncations.length, 2, 'the log is not kept for a follower that needs a snapshot anyway');
});

test('a lagging follower is abandoned when disk space is low or the store shrinks, even without new entries', async () => {
  for (const change of [{ isSpaceLow: true }, { storeBytes: 100_000 }]) {
    const { leading, truncations, apply, tick } = truncatorOf();
    leading.storeBytes = 400_000;
    leading.peers = [{ id: 2, state: 'Replicate', match: 30, next: 50 }];
    await apply(100);
    await tick();
    assert.deepEqual(truncations, []);
    Object.assign(leading, change);
    await tick();
    assert.deepEqual(truncations, [{ index: 84, term: 3 }]);
  }
});

test('the log is not kept beyond its memory limit, however large the store', async () => {
  const { leading, truncations, apply } = truncatorOf();
  leading.storeBytes = 1e12;
  leading.peers = [{ id: 2, state: 'Probe', match: 0, next: 31 }];
  await apply(230);
  assert.deepEqual(truncations, []);
  await apply(1);
  assert.deepEqual(truncations, [{ index: 215, term: 3 }]);
});

test('a follower that always lags loses no entries and causes no extra truncations while another is abandoned', async () => {
  const { at, leading, truncations, apply } = truncatorOf();
  leading.storeBytes = 1e12;
  for (let entries = 0; entries < 1000; entries++) {
    const match = Math.max(0, at.applied - 40);
    leading.peers = [
      { id: 2, state: 'Replicate', match, next: at.applied + 1 },
      { id: 3, state: 'Probe', match: 5, next: 6 },
    ];
    await apply(1);
    assert.ok(at.firstIndex <= match + 1);
  }
  assert.ok(truncations.length > 10 && truncations.length <= 1000 / 48, `${truncations.length} cuts`);
});

test('log truncation stops at the last flushed index', async () => {
  const { at, truncations, apply } = truncatorOf();
  at.covered = 20;
  await apply(65);
  assert.deepEqual(truncations, [{ index: 20, term: 3 }]);
});

test('entries restored at startup count toward the log size, and reapplied entries count once', async () => {
  const { truncations, apply } = truncatorOf(60, 40);
  await apply(24);
  assert.deepEqual(truncations, []);
  await apply(1);
  assert.deepEqual(truncations, [{ index: 49, term: 3 }]);
});

test('a snapshot that replaced the start of the log leaves less to truncate', async () => {
  const { at, truncations, apply } = truncatorOf();
  await apply(60);
  at.firstIndex = 61;
  await apply(5);
  assert.deepEqual(truncations, []);
  await apply(60);
  assert.deepEqual(truncations, [{ index: 109, term: 3 }]);
});

test('nothing is flushed while an oversized entry leaves nothing to truncate', async () => {
  const { truncations, flushes, apply } = truncatorOf();
  await apply(1, 100_000);
  await apply(15);
  assert.deepEqual(flushes, []);
  await apply(1);
  assert.deepEqual(flushes, [17]);
  assert.deepEqual(truncations, [{ index: 1, term: 3 }]);
});
