import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClusterAdmin } from '../clusters/cluster.ts';
import type { Source, SourceConnection } from '../clusters/source.ts';
import { etcdFence, quorateFence } from './fence.ts';

const target = { sourceId: '00000000000000c1', successor: '00000000000000c2', attempt: 3 };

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

test('lifting an etcd fence that is not raised succeeds without the source', async () => {
  const connection = {
    corruptAlarms: async () => [],
    setCorruptAlarm: async () => {},
    close: () => {},
  } as unknown as SourceConnection;
  let isUp = false;
  const source = { connect: async () => (isUp ? connection : assert.fail('the source is unavailable')) } as Source;
  const fence = etcdFence(source, connection, target, true);
  await fence.lift();
  isUp = true;
  await fence.raise();
  await fence.lift();
  isUp = false;
  await fence.lift();
});
