import assert from 'node:assert/strict';
import { test } from 'node:test';
import { QuorateError } from '../client/errors.ts';
import type { Follower } from './follower.ts';
import { switchOver } from './switch-over.ts';

const EMPTY_HASH = '0'.repeat(64);
const signal = new AbortController().signal;

/** A follower of an empty source, each of whose calls a test may replace, and what was done to the two. */
function setUp(change: { cluster?: object; source?: object; follower?: object } = {}) {
  const done: string[] = [];
  const follower = {
    revision: 7,
    reached: async () => undefined,
    bringLeases: async () => undefined,
    leases: { isKnown: () => true },
    ...change.follower,
    cluster: {
      keysHash: async () => EMPTY_HASH,
      followed: async () => ({ auth_revision: 1 }),
      followCluster: async ({ revision }: { revision: number }) => void done.push(`let go at ${revision}`),
      ...change.cluster,
    },
    source: {
      position: async () => ({ revision: 9 }),
      pages: async function* () {},
      authRevision: async () => 1,
      ...change.source,
    },
  } as unknown as Follower;
  const freezer = {
    freeze: async () => void done.push('freeze'),
    thaw: async () => void done.push('thaw'),
    remedy: 'thaw it',
  };
  return { done, freezer, take: () => switchOver(follower, freezer, () => undefined, signal) };
}

const failing = (error: Error) => async () => {
  throw error;
};

test('a source is frozen before its last revision is asked for, and stays so', async () => {
  const { done, take } = setUp();
  assert.equal((await take()).revision, 9);
  assert.deepEqual(done, ['freeze', 'let go at 9']);
});

test('nothing is frozen where the keys differ', async () => {
  const { done, take } = setUp({ cluster: { keysHash: async () => 'f'.repeat(64) } });
  await assert.rejects(take(), /at revision 7 the two do not hold the same keys/);
  assert.deepEqual(done, []);
});

test('a source to which nothing was ever written has nothing to take over', async () => {
  const { done, take } = setUp({ source: { position: async () => ({ revision: 1 }) } });
  await assert.rejects(take(), /there is nothing to take over/);
  assert.deepEqual(done, []);
});

test('whatever fails before the last step lets the source go on', async () => {
  const revisions = [1, 2];
  const changesUsers = { authRevision: async () => revisions.shift() };
  const { done, take } = setUp({ source: changesUsers });
  await assert.rejects(take(), /users or roles were changed at this moment/);
  assert.deepEqual(done, ['freeze', 'thaw']);

  const refusing = setUp({ cluster: { followCluster: failing(new QuorateError('revision_mismatch', 'at 10')) } });
  await assert.rejects(refusing.take(), { code: 'revision_mismatch' });
  assert.deepEqual(refusing.done, ['freeze', 'thaw']);
});

test('a source stays frozen while nobody knows whether the cluster has taken over', async () => {
  for (const code of ['outcome_unknown', 'invalid_answer', 'internal'] as const) {
    const { done, take } = setUp({ cluster: { followCluster: failing(new QuorateError(code, 'no answer')) } });
    await assert.rejects(
      take(),
      /nobody knows whether the cluster has taken over \(no answer\), so the source stays frozen/,
    );
    assert.deepEqual(done, ['freeze']);
  }
});

test('who has to thaw a source by hand is told how', async () => {
  const { freezer, take } = setUp({
    cluster: { followCluster: failing(new QuorateError('revision_mismatch', 'at 10')) },
  });
  freezer.thaw = failing(new Error('it is away'));
  await assert.rejects(take(), /the source still takes no writes \(it is away\): thaw it/);
});
