import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Condition } from '../../api/types.ts';
import { decide } from '../../decide/decide.ts';
import { instanceOf, settledOf, startMs } from '../../observe/testing/healthy.ts';
import { viewOf } from '../../view/cluster-view.ts';
import { statusOf } from '../status-of.ts';

const HOUR_MS = 3_600_000;

test('a deleted RaftCluster with deletion protection stays healthy and is Stalled with advice', () => {
  const observed = settledOf({ deletionProtection: true }, {});
  const metadata = { ...observed.cluster.metadata, deletionTimestamp: '2026-01-02T00:00:00Z' };
  const deleted = { ...observed, cluster: { ...observed.cluster, metadata } };
  const first = statusOf(viewOf(deleted), decide(viewOf(deleted)), deleted.cluster.status);
  const later = { ...deleted, cluster: { ...deleted.cluster, status: first }, nowMs: startMs + HOUR_MS };
  const { conditions = [] } = statusOf(viewOf(later), decide(viewOf(later)), first);
  const reported = (type: Condition['type']): string => {
    const { status, reason } = conditions.find((condition) => condition.type === type)!;
    return `${status} ${reason}`;
  };
  assert.deepEqual(['Ready', 'Progressing', 'Degraded', 'Stalled'].map(reported), [
    'True DeletionProtected',
    'True Waiting',
    'False AsExpected',
    'True DeletionProtected',
  ]);
  const { message } = conditions.find(({ type }) => type === 'Stalled')!;
  assert.match(message, /kubectl delete raftcluster db --cascade=orphan/);
});

test('no condition repeats the offer of a recovery once a paused cluster serves again', () => {
  const quorumRecovery = { step: 'Offered' as const, nonce: 'n', survivors: ['db-0'], lost: ['db-1'], since: '' };
  const unreachable = {
    configuration: null,
    instances: [0, 1, 2].map((ordinal) => instanceOf(ordinal, { report: null })),
  };
  for (const change of [{}, unreachable]) {
    const view = viewOf(settledOf({ paused: true }, { quorumRecovery }, change));
    assert.doesNotMatch(JSON.stringify(statusOf(view, decide(view), view.status).conditions), /QuorumLost/);
  }
});
