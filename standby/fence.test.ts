import assert from 'node:assert/strict';
import { test } from 'node:test';
import { QuorateError } from '../client/errors.ts';
import type { ClusterAdmin } from './cluster.ts';
import { FollowError } from './error.ts';
import { etcdFence, quorateFence } from './fence.ts';
import type { Source, SourceConnection } from './source.ts';

const target = { sourceId: '00000000000000c1', successor: '00000000000000c2', attempt: 3 };

/** The requests that a source of data format 5 receives if it fails each of them with this error. */
async function requestsAfter(error: QuorateError, clusterId = target.sourceId) {
  const sources: (string | null)[] = [];
  const admin = {
    changeReplication: () => Promise.reject(new QuorateError('not_found', 'no such route')),
    cluster: async () => ({ cluster_id: clusterId }),
    followed: async () => ({ source: null }),
    followCluster: async ({ source }: { source: string | null }) => {
      sources.push(source);
      throw error;
    },
  };
  const fence = quorateFence(admin as unknown as ClusterAdmin, target);
  await assert.rejects(fence.raise(), (thrown) => thrown === error || thrown instanceof FollowError);
  await fence.lift().catch(() => undefined);
  return sources;
}

test('a fence is lifted unless the source has definitely refused it', async () => {
  assert.deepEqual(await requestsAfter(new QuorateError('outcome_unknown', 'no response')), [target.successor, null]);
  assert.deepEqual(await requestsAfter(new QuorateError('invalid_request', 'upgrade first')), [target.successor]);
});

test('a cluster of data format 5 with another ID is not fenced', async () => {
  assert.deepEqual(await requestsAfter(new QuorateError('internal', 'unused'), '00000000000000c3'), []);
});

test('lifting reports a remaining fence of data format 5, but not the fence of a later attempt', async () => {
  const liftWith = async (state: string) => {
    const admin = { changeReplication: async () => ({ source: target.successor, replication: { state } }) };
    const fence = quorateFence(admin as unknown as ClusterAdmin, target);
    await fence.raise();
    await fence.lift();
  };
  await assert.rejects(liftWith('Unverified'), /fence of data format 5/);
  await liftWith('Fenced');
  await liftWith('Following');
});

test("an etcd fence lifts the standby's earlier alarms, keeps later ones, and refuses another party's", async () => {
  const alarms = new Set<bigint>();
  const connection = {
    corruptAlarms: async () => [...alarms],
    setCorruptAlarm: async (id: bigint, isActive: boolean) => void (isActive ? alarms.add(id) : alarms.delete(id)),
    close: () => {},
  } as unknown as SourceConnection;
  const source = { connect: async () => connection } as Source;
  const fences = [1, 2, 3].map((attempt) => etcdFence(source, connection, { ...target, attempt }, true));
  for (const fence of fences) await fence.raise();
  await fences[1]!.lift();
  assert.deepEqual([...alarms], [(0xc2n << 32n) | 3n]);
  const other = etcdFence(source, connection, { ...target, successor: '00000000000000c3' }, true);
  await assert.rejects(other.raise(), /already has a CORRUPT alarm that this standby did not raise/);
  assert.equal(alarms.size, 1);
});
