import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rollingElsewhere } from './other-rollouts.ts';

type Cluster = Parameters<typeof rollingElsewhere>[1][number];
type Rollout = {
  readonly spec?: object;
  /** Why one of its members is not ready. */
  readonly reason?: string;
  readonly unchangedMinutes?: number;
  /** Whether all its members have been ready with the new image. */
  readonly isDone?: boolean;
  readonly conditions?: readonly object[];
};

const nowMs = Date.parse('2026-01-02T12:00:00Z');

function clusterOf(
  { spec = {}, reason, unchangedMinutes = 0, isDone = false, conditions = [] }: Rollout,
  index: number,
) {
  const status = {
    image: 'new',
    lastGoodImage: isDone ? 'new' : 'old',
    hasFormed: true,
    members: [{ name: 'other-2', reason }],
    plan: { since: new Date(nowMs - unchangedMinutes * 60_000).toISOString() },
    conditions: [
      { type: 'Ready', status: 'False' },
      { type: 'MembersUpToDate', status: isDone ? 'True' : 'False' },
      ...conditions,
    ],
  };
  return { metadata: { namespace: 'team', name: `other${index}` }, spec, status } as unknown as Cluster;
}

function mustWait(...others: readonly Rollout[]): boolean {
  return rollingElsewhere({ namespace: 'apps', name: 'db' }, others.map(clusterOf), 'new', nowMs) !== null;
}

test('a cluster waits while another one rolls out the image, however long its members must be ready', () => {
  assert.ok(mustWait({ unchangedMinutes: 4 }));
  assert.ok(mustWait({ unchangedMinutes: 12, spec: { updateStrategy: { minReadySeconds: 600 } } }));
});

test('a cluster waits indefinitely while the image may be at fault', () => {
  for (const reason of ['CrashLoopBackOff', 'ImagePullBackOff', 'ErrImageNeverPull', 'Unreachable', 'NotReady'])
    assert.ok(mustWait({ reason, unchangedMinutes: 9000 }), reason);
  assert.ok(mustWait({ reason: 'CrashLoopBackOff', isDone: true }));
});

test('a cluster with a manual update strategy holds up no other', () => {
  assert.ok(!mustWait({ spec: { updateStrategy: { type: 'Manual' } } }));
});

test('a cluster that has completed its rollout holds up no other with unrelated problems', () => {
  assert.ok(!mustWait({ isDone: true }));
  assert.ok(!mustWait({ isDone: true, reason: 'NodeNotReady' }));
  const conditions = [{ type: 'MemorySufficient', status: 'False', reason: 'OOMKilled' }];
  assert.ok(!mustWait({ isDone: true, reason: 'CrashLoopBackOff', conditions }));
});

test('a rollout that is stuck for a reason other than the image gives up its turn', () => {
  assert.ok(!mustWait({ unchangedMinutes: 5 }));
  for (const reason of ['PodMissing', 'Unschedulable', 'NodeGone', 'CreateContainerConfigError'])
    assert.ok(!mustWait({ reason, unchangedMinutes: 5 }), reason);
  assert.ok(!mustWait({ reason: 'ImagePullBackOff', unchangedMinutes: 5 }, { isDone: true }), 'others can pull it');
});
