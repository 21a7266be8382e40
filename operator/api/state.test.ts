import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clusterOf } from '../observe/testing/healthy.ts';
import { findStateRefusal, type Procedure, statesOf } from './state.ts';
import type { RaftCluster } from './types.ts';

const procedures: readonly Procedure[] = ['Backup', 'ManualReplacement', 'Restore', 'Rollout'];
const hibernation = { replicas: 3, readReplicas: 0 };
const quorumRecovery = { step: 'Recovering' as const, nonce: 'n', survivors: [], lost: [], since: '' };
const restore = { step: 'Verifying', since: '' } as const;
const founding = { cluster_id: '1', founders: [] };

function deleted(cluster: RaftCluster): RaftCluster {
  return { ...cluster, metadata: { ...cluster.metadata, deletionTimestamp: 'now' } };
}

const cases: readonly (readonly [states: string, allowed: readonly Procedure[], RaftCluster])[] = [
  ['Running', procedures, clusterOf()],
  ['Running', procedures, deleted(clusterOf({ deletionProtection: true }))],
  ['Running', procedures, clusterOf({}, { quorumRecovery: { ...quorumRecovery, step: 'Offered' } })],
  ['Deleting', [], deleted(clusterOf())],
  ['Hibernating', [], clusterOf({ replicas: 0 }, { hibernation })],
  ['Resuming', ['Backup', 'Restore', 'Rollout'], clusterOf({}, { hibernation })],
  ['New', ['Restore', 'Rollout'], clusterOf({}, { hasFormed: undefined })],
  ['Bootstrapping', ['Rollout'], clusterOf({}, { hasFormed: undefined, founding })],
  ['Restoring', ['Restore', 'Rollout'], clusterOf({}, { restore })],
  ['Restoring', ['Restore', 'Rollout'], clusterOf({}, { hibernation, restore: { ...restore, step: 'Stopping' } })],
  [
    'FinishingRestore',
    ['ManualReplacement', 'Restore', 'Rollout'],
    clusterOf({}, { restore: { ...restore, step: 'Bootstrapping' } }),
  ],
  ['RecoveringQuorum', ['Backup'], clusterOf({}, { quorumRecovery })],
  ['Restoring and RecoveringQuorum', [], clusterOf({}, { restore, quorumRecovery })],
];

test('a procedure is allowed only if each state of the cluster allows it', () => {
  for (const [states, allowed, cluster] of cases) {
    assert.equal(statesOf(cluster).join(' and '), states);
    assert.deepEqual(
      procedures.filter((procedure) => findStateRefusal(procedure, cluster) === null),
      allowed,
      states,
    );
  }
});

test('the most decisive state explains a refusal', () => {
  assert.equal(findStateRefusal('Backup', deleted(clusterOf({ replicas: 0 }, { restore }))), 'is being deleted');
});
