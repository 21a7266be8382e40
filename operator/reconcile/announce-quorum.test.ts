import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Pod } from '../kube/kinds.ts';
import type { Stored } from '../kube/types.ts';
import { clusterId, clusterOf, configurationOf } from '../observe/testing/healthy.ts';
import { announceQuorum } from './announce-quorum.ts';

type PodState = 'Ready' | 'Unready' | 'Terminating';

function podIn(state: PodState, ordinal: number): Stored<Pod> {
  const deletion = state === 'Terminating' ? { deletionTimestamp: '2026-01-01T00:00:00Z' } : {};
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: `db-${ordinal}`, uid: `pod-${ordinal}`, resourceVersion: '1', ...deletion },
    status: { conditions: [{ type: 'Ready', status: state === 'Unready' ? 'False' : 'True' }] },
  };
}

/** The calls of one poll. db-2 is the leader, and db-0 runs a version that rejects the notification. */
async function callsFor(states: readonly PodState[], { hasQuorum = true, clusterID = clusterId, paused = false } = {}) {
  const calls: string[] = [];
  const poll = announceQuorum(async () => ({
    cluster: async (names) => {
      calls.push(`read ${names}`);
      if (!hasQuorum) throw new Error('no leader');
      return configurationOf(states.length);
    },
    quorumElsewhere: async (name) => {
      calls.push(`notify ${name}`);
      if (name === 'db-0') throw new Error('no such route');
    },
  }));
  await poll(clusterOf({ paused }, { clusterID, leader: 'db-2' }), states.map(podIn));
  return calls;
}

test('every unready member is notified after a read through the ready ones', async () => {
  const calls = await callsFor(['Unready', 'Ready', 'Ready', 'Unready', 'Ready']);
  assert.deepEqual(calls, ['read db-2,db-1,db-4', 'notify db-0', 'notify db-3']);
});

test('a ready pod is no evidence if it has no quorum, or belongs to another cluster', async () => {
  for (const cause of [{ hasQuorum: false }, { clusterID: '00000000000000bb' }]) {
    assert.deepEqual(await callsFor(['Unready', 'Unready', 'Ready'], cause), ['read db-2']);
  }
});

test('no member is notified while the Service has no lasting endpoint', async () => {
  assert.deepEqual(await callsFor(['Unready', 'Unready', 'Terminating']), []);
});

test('a healthy or paused cluster gets no calls', async () => {
  assert.deepEqual(await callsFor(['Ready', 'Ready', 'Ready']), []);
  assert.deepEqual(await callsFor(['Unready', 'Ready', 'Ready'], { paused: true }), []);
});
