import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftClusterSpecInput, RaftClusterStatus } from '../../api/types.ts';
import { decide } from '../../decide/decide.ts';
import type { FetchedSnapshot } from '../../observe/pods/fetched-snapshot.ts';
import {
  decisionOf,
  instanceOf,
  podOf,
  reportedStatusOf,
  settledOf,
  startMs,
  volumeOf,
  votersSet,
} from '../../observe/testing/healthy.ts';
import { statusOf } from '../../status/status-of.ts';
import { viewOf } from '../../view/cluster-view.ts';
import { factsOf } from '../facts.ts';
import { restoreFailed } from './status.ts';

const url = 'https://backups/db';
const fetchError = `${url} returned HTTP 403 Forbidden`;

function reconcile(
  spec: RaftClusterSpecInput,
  status: RaftClusterStatus,
  afterMs: number,
  waitingReason: string | null,
): RaftClusterStatus {
  const instances = [0, 1, 2].map((ordinal) =>
    instanceOf(ordinal, {
      pod: podOf(ordinal, { phase: 'Pending', isReady: false, snapshot: url, fetchError, waitingReason }),
      volume: volumeOf(ordinal, { incarnation: null, clusterId: null, memberId: null }),
      report: null,
    }),
  );
  const view = viewOf(
    settledOf(
      spec,
      { ...status, hasFormed: undefined, clusterID: undefined },
      {
        nowMs: startMs + afterMs,
        instances,
        sets: { Voters: { ...votersSet, snapshot: url }, Readers: null },
        configuration: null,
        restorer: { kind: 'Serving', url },
      },
    ),
  );
  return statusOf(view, decide(view), view.status);
}

const findCondition = ({ conditions }: RaftClusterStatus, type: string) => conditions!.find((one) => one.type === type);

for (const restore of [{ url }, { archive: { destination: { volume: { claimName: 'backups' } } } }]) {
  test(`a failed download of restore.${Object.keys(restore)} is quoted at once, and stalls only at the deadline`, () => {
    const spec = { bootstrap: { restore }, progressDeadlineSeconds: 600 };
    const first = reconcile(spec, {}, 0, 'CrashLoopBackOff');
    const message = `Pod db-0 cannot fetch the snapshot, and keeps retrying: ${fetchError}.`;
    for (const type of ['Ready', 'Degraded'])
      assert.partialDeepStrictEqual(findCondition(first, type), { reason: 'RestoreFailed', message });
    assert.equal(first.plan!.blockers[0], `pod db-0 cannot fetch the snapshot: ${fetchError}`);

    const retrying = reconcile(spec, first, 599_000, null);
    assert.deepEqual(retrying.plan, first.plan);
    assert.notEqual(findCondition(retrying, 'Stalled')?.status, 'True');
    const overdue = reconcile(spec, retrying, 600_000, 'CrashLoopBackOff');
    assert.equal(findCondition(overdue, 'Stalled')?.reason, 'DeadlineExceeded');
  });
}

const destination = { volume: { claimName: 'backups' } };
const reached = { cluster_id: 'aa', revision: 41, backup: 'b', as_of: '2026-12-24T06:47:43Z' };

/** Reconciles a cluster whose initial members wait for the bootstrap, after fetching from `url`. */
function afterFetch(target: object, reports: readonly (FetchedSnapshot | null)[], servedUrl = url) {
  const instances = reports.map((fetched, ordinal) => {
    const { name, incarnation, peer_address, client_url } = reportedStatusOf(ordinal);
    const identity = { name, incarnation, peer_address, client_url, version: '1.0.0', format: 7, uptime_seconds: 1 };
    return instanceOf(ordinal, {
      pod: podOf(ordinal, { isReady: false, snapshot: url, fetched }),
      volume: volumeOf(ordinal, { clusterId: null, memberId: null }),
      report: { kind: 'Responded', status: { ...identity, state: 'Parked', reason: 'NoData' } },
    });
  });
  const view = viewOf(
    settledOf(
      { bootstrap: { restore: { archive: { destination, ...target } } } },
      { hasFormed: undefined, clusterID: undefined },
      {
        instances,
        sets: { Voters: { ...votersSet, snapshot: servedUrl }, Readers: null },
        configuration: null,
        restorer: { kind: 'Serving', url: servedUrl },
      },
    ),
  );
  const decision = decide(view);
  return { action: decision.action, status: statusOf(view, decision, view.status) };
}

test('another restore pod gets new member pods, whose report is recorded', () => {
  const corrected = afterFetch({ revision: 41 }, [reached, reached, reached], `${url}-again`);
  assert.equal(corrected.action?.kind, 'DeletePod');
  assert.equal(findCondition(corrected.status, 'Ready')?.reason, 'Forming');
  const { action } = afterFetch({ revision: 41 }, [reached, reached, reached]);
  assert.partialDeepStrictEqual(action, { kind: 'Record', status: { restored: { revision: 41 } } });
});

test('an archive is not bootstrapped before a pod has reported the restored state', () => {
  const { action, status } = afterFetch({}, [null, null, null]);
  assert.equal(action, null);
  assert.match(status.plan!.blockers[0]!, /left no report: .*spec\.image.*runtimeClassName/);
  assert.equal(afterFetch({}, [null, null, reached]).action?.kind, 'Record');
});

test('a failed download is not reported for a terminating pod, or after the bootstrap', () => {
  const reasonWith = (hasFormed: boolean, deletionDueMs: number | null) => {
    const instances = [instanceOf(0, { pod: podOf(0, { fetchError, deletionDueMs }), report: null })];
    const view = viewOf(settledOf({ bootstrap: { restore: { url } } }, { hasFormed }, { instances }));
    return restoreFailed(factsOf(view, decisionOf(), view.status, []))?.reason;
  };
  assert.deepEqual(
    [reasonWith(false, null), reasonWith(false, 1), reasonWith(true, null)],
    ['RestoreFailed', undefined, undefined],
  );
});
