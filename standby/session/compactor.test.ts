import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiStatus } from '../../client/api/status.ts';
import { SourceCompacted } from '../errors/error.ts';
import { skippingClock } from '../testing/skipping-clock.ts';
import { Compactor } from './compactor.ts';

/** A standby with a quota of 100 bytes. Each revision takes one byte, and a compaction frees one per poll. */
function setUp(revision: number, sourceCompacted: number) {
  const state = { compacted: 0, freed: 0, nowMs: 0 };
  const standby = {
    async status() {
      const backend_quota = { limit_bytes: 100, used_bytes: revision - state.freed };
      return { backend_quota, compacted_revision: state.compacted } as ApiStatus;
    },
    async compact(target: number) {
      state.compacted = target;
      return { revision, compacted_revision: target };
    },
  };
  const skip = (delayMs: number): void => {
    state.nowMs += delayMs;
    state.freed = Math.min(state.compacted, state.freed + 1);
  };
  const compactor = new Compactor(
    { standby, clock: { ...skippingClock(skip), nowMs: () => state.nowMs }, onMessage: () => {} },
    {
      async range(request) {
        if (request.revision < sourceCompacted) throw new SourceCompacted(request.revision);
        return { items: [], hasMore: false };
      },
    },
  );
  return async (bytes: number) => {
    await compactor.reserve(revision, bytes);
    return state;
  };
}

test('a standby with enough space keeps the history that its source has compacted', async () => {
  assert.equal((await setUp(60, 50)(1)).compacted, 0);
});

test("near its quota, a standby is compacted to the source's compacted revision, or at most to its own", async () => {
  for (let compacted = 2; compacted <= 90; compacted += 1)
    assert.equal((await setUp(80, compacted)(1)).compacted, Math.min(80, compacted));
});

test('a write that does not fit waits as long as the compaction frees space', async () => {
  assert.equal((await setUp(95, 90)(80)).freed, 75);
  assert.partialDeepStrictEqual(await setUp(95, 0)(80), { compacted: 0, freed: 0 });
});
