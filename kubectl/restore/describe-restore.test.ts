import assert from 'node:assert/strict';
import { test } from 'node:test';
import { locationDigest } from '../../operator/api/backup.ts';
import { decide } from '../../operator/decide/decide.ts';
import { clusterId, ledInstances } from '../../operator/observe/testing/healthy.ts';
import { request, requestedView, type Scene } from '../../operator/procedures/restore/testing/requested.ts';
import { statusOf } from '../../operator/status/status-of.ts';
import { describeRequest, findRefusal, findStall, listWaits, makeRequest, undoArguments } from './describe-restore.ts';

test('a request names the current cluster, and refuses a time in the future', () => {
  const { cluster } = requestedView();
  const { replaces, source } = makeRequest(cluster, { to: new Date(1000) }, 2000);
  assert.deepEqual([replaces, source], [clusterId, { clusterID: clusterId, time: '1970-01-01T00:00:01.000Z' }]);
  assert.throws(() => makeRequest(cluster, { to: new Date(3000) }, 2000), /is in the future/);
});

test('a new cluster restores the newest backups, unless the user must choose', () => {
  const location = locationDigest(requestedView().spec.backup!);
  const clusters = ['b', 'a'].map((clusterID) => ({ clusterID, from: 'Monday', until: 'Friday' }));
  const requestWith = (overlap: boolean) => {
    const status = { hasFormed: undefined, clusterID: undefined, existingBackups: { location, clusters, overlap } };
    return makeRequest(requestedView({ status }).cluster, { to: 'latest' }, 0);
  };
  assert.deepEqual([requestWith(false).replaces, requestWith(false).source], [null, { clusterID: 'b' }]);
  assert.throws(() => requestWith(true), /--cluster-id: b \(Monday to Friday\), a /);
});

test('without a quorum, the command offers the data of a survivor first, and needs a flag', () => {
  const view = requestedView({ observed: { configuration: null } });
  assert.match(findRefusal(view, request)!, /no quorum.*db-0 still responds.*--serializable.*--skip-last-backup/s);
  assert.equal(findRefusal(view, { ...request, skipsLastBackup: true }), null);
  const instances = ledInstances().map((instance) => ({ ...instance, report: null }));
  assert.doesNotMatch(
    findRefusal(requestedView({ observed: { configuration: null, instances } }), request)!,
    /responds/,
  );
});

test('a running restore is not replaced', () => {
  assert.match(findRefusal(requestedView({ step: 'BackingUp' }), request)!, /another restore is at the step BackingUp/);
});

test('the summary says what is lost, and promises an undo only with a last backup', () => {
  const summary = (skipsLastBackup: boolean) =>
    describeRequest(requestedView(), { ...request, skipsLastBackup }).join('\n');
  assert.match(summary(false), /latest state.*Discards: every later write.*Undo: possible.*standbys/s);
  assert.match(summary(true), /Undo: only if a last backup succeeds/);
  const undoAt = (step: 'BackingUp' | 'Deleting') => undoArguments(requestedView({ step }).status.restore!);
  assert.deepEqual([undoAt('BackingUp'), undoAt('Deleting')], [null, `--cluster-id ${clusterId} --to 9`]);
});

test('the failure of an earlier target does not end the command that requests another one', () => {
  const status = { hasFormed: undefined, clusterID: undefined };
  const restorer = { kind: 'Failed', problem: 'no archived log covers it' } as const;
  const observed = { instances: [], configuration: null, sets: { Voters: null, Readers: null }, restorer };
  const source = { clusterID: clusterId, revision: 5 };
  const restore = { request: 'earlier', step: 'Bootstrapping', since: '', source } as const;
  const stallAfter = (change: Scene['request']) => {
    const view = requestedView({ status: { ...status, restore }, observed, request: change ?? {} });
    return findStall({ ...view.cluster, status: statusOf(view, decide(view), view.status) });
  };
  assert.match(stallAfter({})!, /No archived log covers it/);
  assert.equal(stallAfter({ replaces: null }), null);
});

test('a step that waits shows its cause', () => {
  const view = requestedView({ step: 'Verifying', observed: { restorer: { kind: 'Failed', problem: 'no node' } } });
  const status = statusOf(view, decide(view), view.status);
  assert.deepEqual(listWaits({ ...view.cluster, status }), ['  Waiting: the restore pod has not started: no node']);
});
