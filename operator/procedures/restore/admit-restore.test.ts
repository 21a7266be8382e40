import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clusterId, startMs } from '../../observe/testing/healthy.ts';
import { type ClusterView, isoTime } from '../../view/cluster-view.ts';
import { record, skip } from '../rule.ts';
import { admitRestore } from './admit-restore.ts';
import { request, requestedView, type Scene } from './testing/requested.ts';

const unformed = { hasFormed: undefined, clusterID: undefined };
const observed = { instances: [], configuration: null, sets: { Voters: null, Readers: null } };
const newCluster: Scene = { status: unformed, observed, request: { replaces: null } };
const withdrawn = { action: { status: { restore: { step: 'Failed', message: 'the request was withdrawn' } } } };

function withoutRequest(view: ClusterView): ClusterView {
  return { ...view, cluster: { ...view.cluster, metadata: { ...view.cluster.metadata, annotations: {} } } };
}

test('a restore ends if its request is removed or replaced, unless the deletion has begun', () => {
  for (const step of ['Verifying', 'Fencing', 'BackingUp', 'Stopping'] as const) {
    const view = requestedView({ step });
    assert.equal(admitRestore(view), skip);
    assert.partialDeepStrictEqual(admitRestore(withoutRequest(view)), withdrawn);
    const replaced = requestedView({ status: { restore: view.status.restore }, request: { requestedAt: 'tomorrow' } });
    assert.partialDeepStrictEqual(admitRestore(replaced), withdrawn);
  }
  assert.equal(admitRestore(withoutRequest(requestedView({ step: 'Deleting' }))), skip);
});

test('a new cluster bootstraps from the requested backups at once, and no later rule may bootstrap it first', () => {
  const { request: digest } = requestedView({ ...newCluster, step: 'Bootstrapping' }).status.restore!;
  const restore = { request: digest, source: request.source, step: 'Bootstrapping', since: isoTime(startMs) } as const;
  const message = `Restoring the backups of cluster ${clusterId}, as requested`;
  assert.deepEqual(admitRestore(requestedView(newCluster)), record({ restore }, 'Normal', 'Restoring', message, 'db'));
});

test('a restore does not interrupt an import from etcd', () => {
  assert.partialDeepStrictEqual(admitRestore(requestedView({ ...newCluster, spec: { bootstrap: { etcd: {} } } })), {
    action: {
      status: {
        restore: { step: 'Failed', message: 'the import from etcd is in progress: wait until it has finished' },
      },
    },
  });
});

test('the request for a bootstrap can be withdrawn only if no cluster was deleted for it', () => {
  const afterDeletion = requestedView({ ...newCluster, step: 'Bootstrapping' });
  assert.equal(admitRestore(withoutRequest(afterDeletion)), skip);
  const { former: _, ...restore } = afterDeletion.status.restore!;
  const first = requestedView({ ...newCluster, status: { ...unformed, restore } });
  assert.equal(admitRestore(first), skip);
  assert.partialDeepStrictEqual(admitRestore(withoutRequest(first)), withdrawn);
  assert.equal(admitRestore(withoutRequest(requestedView({ status: { restore } }))), skip, 'it has bootstrapped');
});

const automatic = { step: 'Bootstrapping', since: isoTime(startMs), source: { clusterID: 'bb' } } as const;
const withPolicy = (ifBackupsExist: 'Restore' | 'Ignore', change: Scene['request'] = { replaces: null }) =>
  requestedView({
    observed,
    request: change,
    spec: { backup: { destination: { volume: { claimName: 'backups' } }, ifBackupsExist } },
    status: { ...unformed, restore: automatic },
  });

test('an automatic restore continues only while spec.backup.ifBackupsExist is Restore', () => {
  assert.equal(admitRestore(withoutRequest(withPolicy('Restore'))), skip);
  assert.partialDeepStrictEqual(admitRestore(withoutRequest(withPolicy('Ignore'))), withdrawn);
});

test('a request overrides an automatic restore, unless it was meant for a running cluster', () => {
  assert.partialDeepStrictEqual(admitRestore(withPolicy('Restore')), {
    action: { status: { restore: { step: 'Bootstrapping', source: request.source } } },
    reason: `Restoring the backups of cluster ${clusterId} instead, as requested`,
  });
  assert.equal(admitRestore(withPolicy('Restore', { replaces: clusterId })), skip);
});
