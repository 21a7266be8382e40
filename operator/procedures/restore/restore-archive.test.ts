/** Tests a restore from an archive, from the first reconciliation until the initial members are recorded. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { childObjects } from '../../decide/child-objects.ts';
import { decide } from '../../decide/decide.ts';
import {
  instanceOf,
  ledInstances,
  observedOf,
  podOf,
  reportedStatusOf,
  settledOf,
  volumeOf,
  votersSet,
} from '../../observe/testing/healthy.ts';
import type { Observed, ObservedInstance, RestorerView } from '../../observe/types.ts';
import { nothingLive } from '../../resources/testing/specs.ts';
import { statusOf } from '../../status/status-of.ts';
import { viewOf } from '../../view/cluster-view.ts';

const archive = { destination: { volume: { claimName: 'backups' } }, revision: 4711 };
const serving: RestorerView = { kind: 'Serving', url: 'http://10.0.0.7:2380/a' };

function beginning(restorer: RestorerView | null, change: Partial<Observed> = {}): Observed {
  const { cluster } = settledOf(
    { bootstrap: { restore: { archive } } },
    {
      hasFormed: false,
      clusterID: undefined,
      restored: { from: 'backups', clusterID: 'aa', revision: 4711, backup: 'b' },
    },
  );
  const nobody = { instances: [], configuration: null, configurationError: 'nobody is there' };
  return observedOf({ cluster, sets: { Voters: null, Readers: null }, ...nobody, restorer, ...change });
}

const kindsOf = (observed: Observed): string[] => {
  const { desired } = decide(viewOf(observed));
  return childObjects(observed.cluster, desired, nothingLive).map(({ kind }) => kind.kind);
};

test('initial members start only after the archive is restored, and the Deployment is removed after bootstrap', () => {
  for (const restorer of [null, { kind: 'Starting' }, { kind: 'Restoring' }] as const) {
    const { action, plan } = decide(viewOf(beginning(restorer)));
    assert.deepEqual([action, plan.reason], [null, 'the archive must be restored before the initial members start']);
    const kinds = kindsOf(beginning(restorer));
    assert.ok(kinds.includes('Deployment') && !kinds.includes('StatefulSet'));
  }
  assert.deepEqual(
    kindsOf(beginning(serving)).filter((kind) => ['Deployment', 'StatefulSet'].includes(kind)),
    ['Deployment', 'StatefulSet'],
  );
  const formed = settledOf({ bootstrap: { restore: { archive } } }, {});
  assert.ok(!kindsOf(formed).includes('Deployment'));
});

test('the cause of a failed restore is shown to the user', () => {
  const observed = beginning({ kind: 'Failed', problem: 'there are no backups in /data/backups' });
  const view = viewOf(observed);
  const { conditions } = statusOf(view, decide(view), observed.cluster.status);
  const reported = conditions?.filter(({ reason }) => reason === 'RestoreFailed') ?? [];
  assert.deepEqual(
    reported.map(({ type }) => type),
    ['Ready', 'Degraded', 'Stalled'],
  );
  for (const { message } of reported) assert.match(message, /retrying: There are no backups in \/data\/backups\.$/);
});

test('a long restore does not count as a failure', () => {
  const observed = beginning({ kind: 'Restoring' });
  const plan = { ...decide(viewOf(observed)).plan, blockers: [], since: '2026-01-01T00:00:00Z' };
  const status = { ...observed.cluster.status, plan, observedGeneration: 1 };
  const view = viewOf({ ...observed, cluster: { ...observed.cluster, status } });
  const progressing = statusOf(view, decide(view), status).conditions?.find(({ type }) => type === 'Progressing');
  assert.equal(progressing?.status, 'True');
});

test('an initial member that fetched the snapshot from another restorer pod starts over', () => {
  const { url } = serving;
  const initialMemberWith = (ordinal: number, snapshot: string): ObservedInstance => {
    const { member_id: _, cluster_id: __, role: ___, leader: ____, ...checkClusterId } = reportedStatusOf(ordinal);
    return instanceOf(ordinal, {
      pod: podOf(ordinal, {
        isReady: false,
        snapshot,
        fetched: { cluster_id: 'aa', revision: 4711, backup: 'b' },
      }),
      volume: volumeOf(ordinal, { clusterId: null, memberId: null }),
      report: { kind: 'Responded', status: { ...checkClusterId, state: 'Parked', reason: 'NoData' } },
    });
  };
  const decideWith = (urls: readonly string[]) => {
    const instances = urls.map((url, ordinal) => initialMemberWith(ordinal, url));
    return decide(
      viewOf(beginning(serving, { instances, sets: { Voters: { ...votersSet, snapshot: url }, Readers: null } })),
    ).action;
  };
  const mixed = decideWith([url, 'http://10.0.0.7:2380/before', url]);
  assert.ok(mixed?.kind === 'DeletePod' && mixed.pod.name === 'db-1');
  const same = decideWith([url, url, url]);
  assert.ok(same?.kind === 'Record' && same.status.founding?.snapshot_path === '/restore/snapshot');
});

test('after the bootstrap, a pod that has lost its snapshot is recreated without the init container', () => {
  const pod = podOf(1, { isReady: false, phase: 'Pending', snapshot: serving.url, fetchError: 'it is gone' });
  const actionWith = (snapshot: string | null) => {
    const sets = { Voters: { ...votersSet, snapshot }, Readers: null };
    return decide(viewOf(settledOf({}, {}, { instances: ledInstances([1, { pod, report: null }]), sets }))).action;
  };
  assert.partialDeepStrictEqual(actionWith(null), { kind: 'DeletePod', pod: { name: 'db-1' } });
  assert.notEqual(actionWith(serving.url)?.kind, 'DeletePod');
});
