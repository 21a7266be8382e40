import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftClusterSpecInput, RaftClusterStatus } from '../../api/types.ts';
import type { FetchedSnapshot } from '../../observe/pods/fetched-snapshot.ts';
import { clusterOf, instanceOf, observedOf, podOf } from '../../observe/testing/healthy.ts';
import { viewOf } from '../../view/cluster-view.ts';
import { SOON_MS, wait } from '../rule.ts';
import { recordRestore } from './record-restore.ts';

type Restore = NonNullable<RaftClusterSpecInput['bootstrap']>['restore'];
const fetched: FetchedSnapshot = {
  cluster_id: 'aa',
  revision: 4711,
  backup: 'b',
  as_of: '2026-12-24T06:47:43Z',
};

function noted(restore: Restore | null, reported: FetchedSnapshot | null, status: RaftClusterStatus = {}) {
  const instances = [instanceOf(0, { pod: podOf(0, { fetched: reported }) })];
  const spec = { replicas: 1, ...(restore === null ? {} : { bootstrap: { restore } }) };
  const view = viewOf(observedOf({ cluster: clusterOf(spec, { ...status, hasFormed: undefined }), instances }));
  const outcome = recordRestore(view, view.instances);
  return outcome.kind === 'Action' && outcome.action.kind === 'Record' ? outcome.action : null;
}

const archive = { destination: { s3: { bucket: 'backups', prefix: 'quorate' } }, time: '2026-12-25T00:00:00Z' };

test('the restored data, its source and its time are reported once in the status and an event', () => {
  const action = noted({ archive }, fetched);
  const { restored } = action!.status;
  assert.deepEqual(restored, {
    from: 's3://backups/quorate',
    clusterID: 'aa',
    revision: 4711,
    backup: 'b',
    asOf: '2026-12-24T06:47:43Z',
  });
  const what = 'revision 4711 of cluster aa, as of 2026-12-24T06:47:43Z, from backup b in s3://backups/quorate';
  assert.deepEqual(action!.event, { type: 'Normal', reason: 'Restored', message: `The cluster starts with ${what}` });
  // The API server returns fields sorted by name.
  const stored = Object.fromEntries(Object.entries(restored!).sort(([a], [b]) => (a < b ? -1 : 1))) as typeof restored;
  assert.equal(noted({ archive }, fetched, { restored: stored }), null);
});

test('status.restored is cleared if the restore is removed before bootstrap', () => {
  assert.deepEqual(noted(null, null, { restored: { from: 'backups' } })?.status, { restored: undefined });
  assert.equal(noted(null, null), null);
});

test('a warning of the restore is part of the event', () => {
  const { type, message } = noted({ archive }, { ...fetched, warning: 'leases may be older' })!.event;
  assert.equal(type, 'Warning');
  assert.match(message, /quorate\. Leases may be older\.$/);
});

test('a URL is reported without credentials, and without a revision if no pod has reported one', () => {
  const { restored } = noted({ url: 'https://me:secret@backups/1?signature=abc' }, null)!.status;
  assert.deepEqual(restored, { from: 'https://backups/1' });
});

test('every kind of backup destination is reported', () => {
  for (const [destination, from] of [
    [{ s3: { bucket: 'backups' } }, 's3://backups/'],
    [{ azure: { account: 'mine', container: 'backups', prefix: 'a/b' } }, 'azure://backups/a/b'],
    [{ volume: { claimName: 'backups', path: 'a/b' } }, 'backups/a/b'],
  ] as const) {
    assert.equal(noted({ archive: { destination } }, fetched)!.status.restored?.from, from);
  }
});

test('a snapshot on a volume is reported by its claim and path', () => {
  const { status, event } = noted({ volume: { claimName: 'snapshots', path: 'a/db' } }, null)!;
  assert.deepEqual(status.restored, { from: 'snapshots/a/db' });
  assert.equal(event.message, 'The cluster starts with the snapshot, from snapshots/a/db');
});

test('a report does not count as lost while a pod is still downloading', () => {
  const instances = [instanceOf(0), instanceOf(1, { pod: podOf(1, { phase: 'Pending' }) })];
  const cluster = clusterOf({ bootstrap: { restore: { archive } } }, { hasFormed: undefined });
  const view = viewOf(observedOf({ cluster, instances }));
  assert.deepEqual(
    recordRestore(view, view.instances),
    wait('waiting for an initial member to report the restored revision', [], { requeueAfterMs: SOON_MS }),
  );
});
