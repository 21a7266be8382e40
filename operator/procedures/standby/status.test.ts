import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiReplication } from '../../../client/api/replication.ts';
import type { ApiStatus } from '../../../client/api/status.ts';
import type { Condition, RaftClusterSpecInput, RaftClusterStatus } from '../../api/types.ts';
import { decisionOf, instanceOf, reportedStatusOf, settledOf, startMs } from '../../observe/testing/healthy.ts';
import { isoTime, viewOf } from '../../view/cluster-view.ts';
import { factsOf } from '../facts.ts';
import { standbyDegraded, standbyNotReady } from './status.ts';

const SOURCE = '00000000000000ff';
const standby = { bootstrap: { follow: { endpoints: ['http://source:2379'] } } };
const follow = { clusterID: SOURCE, state: 'Following' } as const;
const ago = (seconds: number): string => isoTime(startMs - seconds * 1000);

/** @param reports null for a member that does not respond */
function factsWith(
  reports: readonly (Partial<ApiStatus> | null)[],
  status: RaftClusterStatus = { follow },
  spec: RaftClusterSpecInput = standby,
) {
  const instances = reports.map((change, ordinal) =>
    instanceOf(ordinal, { report: change && { kind: 'Responded', status: reportedStatusOf(ordinal, change) } }),
  );
  const view = viewOf(settledOf(spec, status, { instances }));
  return factsOf(view, decisionOf(), view.status, []);
}

function replicating(change: Partial<ApiReplication> = {}): Partial<ApiStatus> {
  return { revision: 9, following: SOURCE, replication: { state: 'Following', complete: true, epoch: 1, ...change } };
}

function condition(type: Condition['type'], status: Condition['status'], reason: string, seconds = 9000): Condition {
  return { type, status, reason, message: 'As before.', lastTransitionTime: ago(seconds), observedGeneration: 1 };
}

test('while no member responds, Ready keeps the reason that only the members could withdraw', () => {
  const after = (reason: string) => {
    const conditions = [condition('Available', 'False', 'NoQuorum'), condition('Ready', 'False', reason)];
    return standbyNotReady(factsWith([null, null, null], { follow, conditions }));
  };
  for (const reason of ['AwaitingSource', 'CopyingSource', 'StandbyDiverged', 'ClusterReplaced'])
    assert.deepEqual(after(reason), { status: 'False', reason, message: 'As before.' });
  assert.equal(after('RollingOut'), null);
});

test("the leader's report counts, or else that of the first member with data", () => {
  const copying = replicating({ state: 'Copying', complete: false });
  const elected = { leader: 2, role: 'Leader' } as const;
  assert.equal(
    standbyNotReady(
      factsWith([
        { ...copying, leader: 2, role: 'Follower' },
        { ...replicating(), ...elected },
      ]),
    ),
    null,
  );
  assert.deepEqual(standbyNotReady(factsWith([null, { state: 'Parked', reason: 'NoData' }, copying])), {
    status: 'False',
    reason: 'CopyingSource',
    message: `The cluster is copying cluster ${SOURCE}, and its keys are incomplete.`,
  });
});

test('a replaced or diverged cluster says what to do', () => {
  assert.equal(
    standbyNotReady(factsWith([replicating({ state: 'Fenced', replaced: true })]))?.message,
    `Cluster ${SOURCE} has replaced this cluster, which refuses writes, linearizable reads and backups. Point the clients at that cluster, and fail back or delete this one.`,
  );
  assert.equal(
    standbyDegraded(factsWith([replicating({ state: 'Diverged', reason: 'key "a" differs' })], {}, {}))?.message,
    'The standby has diverged from its source: key "a" differs. Save the keys that you need, and create a new standby.',
  );
});

test('keys keep a cluster from following only if replication has never started', () => {
  const reasons = (...args: Parameters<typeof factsWith>) =>
    [standbyNotReady, standbyDegraded].map((finder) => finder(factsWith(...args))?.reason);
  assert.deepEqual(reasons([{ revision: 1 }], {}), ['AwaitingSource', undefined]);
  assert.deepEqual(reasons([{ revision: 2 }], {}), [undefined, 'CannotFollow']);
  for (const found of [
    reasons([{ revision: 1 }], {}, {}),
    reasons([{ revision: 2 }], { follow }),
    reasons([{ revision: 2, following: SOURCE }], {}),
    reasons([{ revision: 2, replication: { state: 'Promoted', complete: true, epoch: 2 } }], {}),
  ])
    assert.deepEqual(found, [undefined, undefined]);
});

test("a follower's error counts after a minute without a sync, unless the cluster needs no follower", () => {
  const failing = (seconds: number, change: Partial<ApiReplication> = {}) => [
    replicating({ problem: 'connection refused', synced: { revision: 9, time: ago(seconds) }, ...change }),
  ];
  assert.deepEqual(standbyDegraded(factsWith(failing(60))), {
    status: 'True',
    reason: 'FollowerFailing',
    message: `The follower fails: connection refused. The standby was last in sync at ${ago(60)}. See kubectl logs deployment/db-follower.`,
  });
  assert.equal(standbyDegraded(factsWith(failing(59))), null);
  assert.equal(standbyDegraded(factsWith(failing(60, { state: 'Primary' }))), null);
  assert.equal(standbyDegraded(factsWith(failing(60, { state: 'Promoted' }))), null);
  assert.equal(standbyDegraded(factsWith(failing(60), { follow }, {})), null);
});

test('a follower gets two minutes to report, from its last report and from when the members became available', () => {
  const silent = (change: Partial<ApiReplication>, ...conditions: Condition[]) =>
    standbyDegraded(factsWith([replicating(change)], { follow, conditions }))?.message;
  const available = (seconds: number) => condition('Available', 'True', 'HasQuorum', seconds);
  const message = 'The follower does not report. Check the pod of deployment/db-follower and its events.';
  assert.equal(silent({}, available(120)), message);
  assert.equal(silent({ active_at: ago(120) }), message);
  assert.equal(silent({ active_at: ago(119) }, available(9000)), undefined);
  assert.equal(silent({ active_at: ago(9000) }, available(119)), undefined);
  assert.equal(
    silent({}, condition('Available', 'False', 'NoQuorum'), condition('Progressing', 'True', 'Wait')),
    undefined,
  );
});
