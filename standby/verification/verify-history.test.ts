import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import type { ApiReplication } from '../../client/api/replication.ts';
import type { Continuity } from '../../node/store/cluster/index.ts';
import type { KeyEvent, KeyValue } from '../../node/store/types.ts';
import { type Clock, systemClock } from '../../platform/runtime/clock.ts';
import type { SourceBatch } from '../clusters/source.ts';
import { SourceCompacted } from '../errors/error.ts';
import { TUNING } from '../session/session.ts';
import { itemOf, sourceWith, standbyWith } from '../testing/fake-keys.ts';
import { fakeSession } from '../testing/fake-session.ts';
import { skippingClock } from '../testing/skipping-clock.ts';
import { verifyHistory } from './verify-history.ts';

const [a, b] = [itemOf('a', 6), itemOf('b', 7)];
const put = (item: KeyValue) => ({ kind: 'Put', item }) as KeyEvent;
const deleted = (key: string, revision: number) => ({ kind: 'Delete', item: itemOf(key, revision) }) as KeyEvent;
const batchOf = (...events: KeyEvent[]): SourceBatch => ({ events, isContinued: false });

type Scene = {
  /** What the source's watch delivers before it falls silent. */
  readonly batches?: readonly (SourceBatch | Error)[];
  readonly verdict?: Continuity;
  readonly state?: ApiReplication['state'];
  readonly recentRevisions?: number;
  readonly clock?: Clock;
};

/** Verifies a standby that has `a` and `b` at revision 7, and returns which keys were compared. */
async function verify(scene: Scene): Promise<'All' | 'Recent'> {
  const { batches = [batchOf(put(a), put(b))], verdict = 'Continues', state = 'Following' } = scene;
  const { recentRevisions = 5, clock = skippingClock() } = scene;
  let compared: 'All' | 'Recent' = 'Recent';
  const watches: AbortSignal[] = [];
  const connection = {
    range(request: never) {
      compared = 'All';
      return sourceWith([a, b]).range(request);
    },
    async *watch(from: number, signal: AbortSignal) {
      assert.equal(from, 7 - recentRevisions);
      watches.push(signal);
      for (const batch of batches) {
        if (batch instanceof Error) throw batch;
        yield batch;
      }
      await once(signal, 'abort');
    },
  };
  const session = await fakeSession({
    standby: standbyWith([a, b]),
    connection,
    context: { clock, tuning: { ...TUNING, recentRevisions } },
    initial: { replication: { state, complete: true, epoch: 1 } },
  });
  await verifyHistory(session, verdict);
  assert.ok(watches.every(({ aborted }) => aborted));
  return compared;
}

test('only a verified standby of a source that continues its history skips the full comparison', async () => {
  assert.equal(await verify({ clock: systemClock }), 'Recent');
  assert.equal(await verify({ verdict: 'Unknown' }), 'All');
  assert.equal(await verify({ state: 'Unverified' }), 'All');
  assert.equal(await verify({ recentRevisions: 6 }), 'All', 'the history is short');
});

test("the shortcut ignores overwritten and deleted keys, and writes after the standby's revision", async () => {
  const older = [put(itemOf('a', 3)), put(itemOf('gone', 4)), deleted('gone', 5)];
  assert.equal(await verify({ batches: [batchOf(...older, put(a), put(b), put(itemOf('a', 8)))] }), 'Recent');
});

test('the shortcut notices another value, version or key, also in a later part of the last revision', async () => {
  for (const other of [{ ...a, value: Buffer.from('y') }, { ...a, version: 2 }, itemOf('a', 5), itemOf('c', 6)])
    await assert.rejects(verify({ batches: [batchOf(put(other), put(b))] }), /key "[ac]" differs at revision 7/);
  const batches = [{ ...batchOf(put(b)), isContinued: true }, batchOf(put(itemOf('c', 7)))];
  await assert.rejects(verify({ batches }), /key "c" differs/);
});

test('all keys are compared if the source shows no put at the last revision', async () => {
  assert.equal(await verify({ batches: [batchOf(put(a), deleted('gone', 7))] }), 'All');
  assert.equal(await verify({ batches: [batchOf(put(a))] }), 'All', 'the watch falls silent');
  assert.equal(await verify({ batches: [new SourceCompacted(7)] }), 'All');
  await assert.rejects(verify({ batches: [new Error('connection lost')] }), /connection lost/);
});
