import assert from 'node:assert/strict';
import { test } from 'node:test';
import { put, StoreUnderTest } from '../testing/store-under-test.ts';

/** A store that records times in its log. Leader time and wall-clock time are in seconds. */
class TimedStore {
  readonly inner: StoreUnderTest;

  constructor(inner: StoreUnderTest) {
    this.inner = inner;
  }

  async write(): Promise<number> {
    await this.inner.apply(put('a', 'x'));
    return this.inner.store.revision;
  }

  async note(leaderTime: number, wallTime: number, appendedAt = leaderTime): Promise<void> {
    const command = { kind: 'NoteTime', timeMs: leaderTime * 1000, wallMs: wallTime * 1000 } as const;
    await this.inner.apply(command, { timeMs: appendedAt * 1000 });
  }

  /**
   * The revision at a time. Returns two if the clock showed the time twice, or the oldest known time if there is none.
   */
  async at(wallTime: number): Promise<number | [first: number, last: number] | { oldest: number | null }> {
    const found = await this.inner.store.reads.revisionAt(wallTime * 1000);
    if (!found.isKnown) return { oldest: found.oldestWallMs === null ? null : found.oldestWallMs / 1000 };
    const { revision, firstRevision } = found;
    return revision === firstRevision ? revision : [firstRevision, revision];
  }
}

async function timedStore(): Promise<TimedStore> {
  return new TimedStore(await StoreUnderTest.create());
}

test('a time maps to the newest revision recorded up to then, and never to a later one', async () => {
  const store = await timedStore();
  assert.deepEqual(await store.at(100), { oldest: null });
  await store.note(0, 100);
  const first = await store.write();
  await store.note(10, 110);
  const second = await store.write();
  await store.note(20, 120, 21);
  for (const reopens of [false, true]) {
    if (reopens) await store.inner.reopen();
    assert.deepEqual(await store.at(99), { oldest: 100 });
    assert.deepEqual([await store.at(100), await store.at(110), await store.at(120.9)], [1, first, first]);
    assert.deepEqual([await store.at(121), await store.at(9999)], [second, second]);
  }
  assert.equal(store.inner.store.revision, second);
});

test('a time that occurred twice because the clock was set back maps to two revisions', async () => {
  const store = await timedStore();
  await store.note(0, 1000);
  const before = await store.write();
  await store.note(10, 1010);
  // Nothing is written for 100 seconds, during which the clock reaches 1110 and is set back to 1050.
  const after = await store.write();
  await store.note(110, 1050);
  assert.deepEqual([await store.at(1020), await store.at(1050)], [before, [before, after]]);
  assert.deepEqual([await store.at(1109), await store.at(1111)], [[before, after], after]);
});

test('a clock that runs slightly slower than leader time does not count as set back', async () => {
  const store = await timedStore();
  await store.note(0, 1000);
  const revision = await store.write();
  await store.note(10, 1009.9);
  assert.equal(await store.at(1009.95), revision);
});

test('compaction deletes all earlier times except the newest', async () => {
  const store = await timedStore();
  const revisions = [];
  for (let round = 0; round < 4; round++) {
    revisions.push(await store.write());
    await store.note(10 * round, 100 + 10 * round);
  }
  const { inner } = store;
  await inner.apply({ kind: 'Compact', revision: revisions[2]! });
  for (const isErased of [false, true]) {
    if (isErased) await inner.compactFully();
    assert.deepEqual([await store.at(119), await store.at(120)], [{ oldest: 120 }, revisions[2]]);
  }
});

test('later revisions are candidates only within one sampling interval of leader time before the next sample', async () => {
  const store = await timedStore();
  const candidatesAt = async (wallTime: number) => {
    const found = await store.inner.store.reads.revisionAt(wallTime * 1000);
    return found.isKnown ? [found.revision, found.latestRevision] : null;
  };
  await store.note(0, 1000);
  const afterPause = await store.write();
  await store.note(100, 1100);
  assert.deepEqual(
    [await candidatesAt(1088), await candidatesAt(1091)],
    [
      [1, 1],
      [1, afterPause],
    ],
  );
  // The cluster has no leader for an hour, between this write and its sample.
  const beforeOutage = await store.write();
  await store.note(105, 4705);
  assert.deepEqual(await candidatesAt(1110), [afterPause, beforeOutage]);
  assert.deepEqual(await candidatesAt(4710), [beforeOutage, beforeOutage]);
  await store.inner.apply(put('a', 'not sampled yet'), { timeMs: 200_000 });
  assert.deepEqual(
    [await candidatesAt(4710), await candidatesAt(4801)],
    [
      [beforeOutage, beforeOutage],
      [beforeOutage, beforeOutage + 1],
    ],
  );
});
