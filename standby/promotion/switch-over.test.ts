import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiReplication, ApiReplicationChange } from '../../client/api/replication.ts';
import { QuorateError } from '../../client/errors.ts';
import { ManualClock } from '../../test/harness/manual-clock.ts';
import type { Replicator } from '../replication/replicator.ts';
import { type Fakes, fakeSession, SOURCE_ID } from '../testing/fake-session.ts';
import { switchOver } from './switch-over.ts';

/** A replicator whose methods a test may replace, and a record of what was done to both clusters. */
async function setUp(fakes: Fakes = {}, methods: Partial<Replicator> = {}) {
  const done: string[] = [];
  const promote = async ({ revision }: { revision: number }) => void done.push(`promote at ${revision}`);
  const session = await fakeSession({ ...fakes, standby: { changeReplication: promote, ...fakes.standby } });
  const replicator = {
    session,
    catchUp: async () => (done.includes('fence') ? 9 : 8),
    compare: async () => 8,
    sync: async () => {},
    syncLeases: async () => {},
    hasSameUsers: async () => true,
    ...methods,
  } as Replicator;
  const fence = {
    raise: async () => void done.push('fence'),
    lift: async () => void done.push('lift'),
    remedy: 'lift it',
  };
  return { done, fence, run: () => switchOver(replicator, fence) };
}

const failing = (error: Error) => () => Promise.reject(error);

/** A standby whose response to the promotion is lost, and that then reports this state. */
function losingResponse(replication: Partial<ApiReplication>, source: string | null): Fakes {
  const changeReplication = async ({ kind }: ApiReplicationChange) => {
    if (kind === 'Promote') throw new QuorateError('outcome_unknown', 'no response');
  };
  return { standby: { changeReplication, followed: async () => ({ source, replication }) } };
}

test('the source is fenced before its last revision is read, and stays fenced', async () => {
  const { done, run } = await setUp();
  assert.equal((await run()).revision, 9);
  assert.deepEqual(done, ['fence', 'promote at 9']);
});

test('a finished switchover leaves no timer that would keep the command running', async () => {
  const clock = new ManualClock();
  const { run } = await setUp({ context: { clock } });
  await run();
  assert.deepEqual(clock.delaysMs, []);
});

test('the source is not fenced if the keys differ', async () => {
  const { done, run } = await setUp({}, { compare: failing(new Error('the keys differ')) });
  await assert.rejects(run(), /the keys differ/);
  assert.deepEqual(done, []);
});

test('an empty source has nothing to take over', async () => {
  const { done, run } = await setUp({}, { catchUp: async () => 1 });
  await assert.rejects(run(), /there is nothing to take over/);
  assert.deepEqual(done, []);
});

test('a failure before the promotion lifts the fence', async () => {
  const { done, run } = await setUp({}, { hasSameUsers: async () => false });
  await assert.rejects(run(), /users or roles changed during the switchover/);
  assert.deepEqual(done, ['fence', 'lift']);
});

test('the source stays fenced while it is unknown whether the standby was promoted', async () => {
  for (const code of ['outcome_unknown', 'invalid_answer', 'internal'] as const) {
    const fail = failing(new QuorateError(code, 'no response'));
    const { done, run } = await setUp({ standby: { changeReplication: fail } });
    await assert.rejects(run(), /unknown whether the standby was promoted \(no response\), so the source stays fenced/);
    assert.deepEqual(done, ['fence']);
  }
});

test("after a lost response, the standby's state decides whether the fence stays", async () => {
  const promotion = { source: SOURCE_ID, last_revision: 9, auth_revision: 1, forced: false, epoch: 1 };
  const promoted = await setUp(losingResponse({ state: 'Promoted', epoch: 1, promotion }, null));
  assert.equal((await promoted.run()).revision, 9);
  assert.deepEqual(promoted.done, ['fence']);

  const canceled = await setUp(losingResponse({ state: 'Following', epoch: 2 }, SOURCE_ID));
  await assert.rejects(canceled.run(), { code: 'outcome_unknown' });
  assert.deepEqual(canceled.done, ['fence', 'lift']);
});

test('the user is told how to lift a fence that the command cannot lift', async () => {
  const { fence, run } = await setUp({}, { hasSameUsers: async () => false });
  fence.lift = failing(new Error('no route'));
  await assert.rejects(run(), /the source may still refuse writes \(no route\)\. Switch again, or lift it/);
});
