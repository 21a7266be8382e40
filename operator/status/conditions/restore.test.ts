import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftClusterSpecInput, RaftClusterStatus } from '../../api/types.ts';
import { decide } from '../../decide/decide.ts';
import { viewOf } from '../../decide/view/cluster-view.ts';
import { statusOf } from '../status-of.ts';
import { podOf, settledOf, slotOf, startMs, volumeOf, votersSet } from '../testing/healthy.ts';

const url = 'https://backups/db';
const fetchError = `${url} returned HTTP 403 Forbidden`;

function reconcile(
  spec: RaftClusterSpecInput,
  status: RaftClusterStatus,
  afterMs: number,
  waitingReason: string | null,
): RaftClusterStatus {
  const slots = [0, 1, 2].map((ordinal) =>
    slotOf(ordinal, {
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
        slots,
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
