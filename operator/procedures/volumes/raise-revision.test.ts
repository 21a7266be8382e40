import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiStatus } from '../../../client/api/status.ts';
import { RAISE_REVISION_FORMAT } from '../../../node/formats/data-formats.ts';
import { restoredRevision } from '../../../node/formats/revision-clock.ts';
import { annotations, labels } from '../../api/names.ts';
import type { RaftClusterSpecInput } from '../../api/types.ts';
import { decide } from '../../decide/decide.ts';
import { volumeView } from '../../observe/members/volume-view.ts';
import { clusterOf, ledInstances, settledOf, startMs, volumeOf } from '../../observe/testing/healthy.ts';
import type { Observed, VolumeView } from '../../observe/types.ts';
import { statusOf } from '../../status/status-of.ts';
import { viewOf } from '../../view/cluster-view.ts';
import { type Changes, testRule } from '../testing/rule-cases.ts';
import { raiseRevision } from './raise-revision.ts';

const RAISED = restoredRevision(7, startMs);
const bare = { incarnation: null, clusterId: null, memberId: null, createdMs: startMs };
const copied = { isOriginal: false, isCopy: true } as const;
const marked = { isOriginal: true, isCopy: false, minRevision: RAISED };

type Scene = { readonly spec?: RaftClusterSpecInput; readonly report?: Partial<ApiStatus> } & Partial<Observed>;

/** Reconciles a cluster at revision 7 whose second claim has these fields. */
function reconcile(volume: Partial<VolumeView>, { spec = {}, report = {}, ...observed }: Scene = {}) {
  const instances = ledInstances([1, { volume: volumeOf(1, volume) }]).map((instance) => {
    assert.ok(instance.report?.kind === 'Responded');
    return {
      ...instance,
      report: { ...instance.report, status: { ...instance.report.status, revision: 7, format: 8, ...report } },
    };
  });
  const view = viewOf(settledOf(spec, {}, { instances, ...observed }));
  const decision = decide(view);
  const { conditions, originalClaims } = statusOf(view, decision, view.status);
  return { action: decision.action, ready: conditions!.find(({ type }) => type === 'Ready')!, originalClaims };
}

function copyMarks(volume: Partial<VolumeView>, scene: Scene = {}) {
  const { action } = reconcile(volume, scene);
  assert.ok(action?.kind === 'MarkVolume', `the action is ${action?.kind}`);
  return action.isCopy ? 'Copy' : (action.minRevision ?? 'Original');
}

test('a cluster on a copied claim is not Ready until it has skipped to the revision on that claim', () => {
  for (const volume of [bare, copied]) assert.equal(copyMarks(volume), RAISED);
  assert.deepEqual(reconcile(marked).action, { kind: 'RaiseRevision', revision: RAISED });
  for (const volume of [bare, copied, marked]) assert.equal(reconcile(volume).ready.reason, 'RaisingRevision');
  const done = reconcile(marked, { report: { revision: RAISED } });
  assert.deepEqual([done.action, done.ready.reason], [null, 'Healthy']);
});

test('the status records a former copy only after the revision is raised', () => {
  const { name, uid } = volumeOf(1);
  for (const volume of [bare, copied, marked]) assert.equal(reconcile(volume).originalClaims?.[name], undefined);
  assert.equal(reconcile(marked, { report: { revision: RAISED } }).originalClaims?.[name], uid);
});

test('a claim stays a copy until a quorum serves', () => {
  assert.equal(copyMarks(bare, { configuration: null }), 'Copy');
  assert.equal(reconcile(copied, { configuration: null }).action?.kind, undefined);
});

test('a standby and a fenced cluster keep their revision', () => {
  const scene = { report: { following: 'c2' } };
  assert.equal(copyMarks(copied, scene), 'Original');
  assert.notEqual(reconcile(marked, scene).action?.kind, 'RaiseRevision');
});

test('an import from etcd keeps its revision, but a later restore of its volumes does not', () => {
  const spec = { bootstrap: { etcd: {} } };
  assert.equal(copyMarks(bare, { spec, origin: { kind: 'Unmarked' } }), 'Original');
  assert.equal(copyMarks({ ...bare, createdMs: 0 }, { spec, origin: { kind: 'Marked' } }), 'Original');
  assert.equal(copyMarks(bare, { spec, origin: { kind: 'Marked' } }), RAISED);
  assert.equal(copyMarks(copied, { spec, origin: { kind: 'Unmarked' } }), RAISED);
});

test('members that are too old to raise the revision are not asked to, and their cluster is not Ready', () => {
  const { action, ready } = reconcile(marked, { report: { version: '0.11.0', format: 7 } });
  assert.deepEqual([action, ready.status, ready.reason], [null, 'False', 'UnsupportedVersion']);
});

test('a claim without a recorded UID is a copy unless it was annotated for this RaftCluster', () => {
  const isCopy = (known: object) => {
    const metadata = {
      ...{ name: 'data-db-0', uid: 'u', resourceVersion: '1', labels: { [labels.cluster]: 'db' } },
      annotations: { [annotations.incarnation]: 'i0', ...known },
    };
    const claim = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata };
    return volumeView(claim, clusterOf(), 'NotKnown', { kind: 'OnNetwork' }).isCopy === true;
  };
  assert.equal(isCopy({ [annotations.ownerUid]: 'cluster-uid' }), false);
  assert.equal(isCopy({ [annotations.ownerUid]: 'former' }), true);
  assert.equal(isCopy({ [annotations.ownerUid]: 'former', [annotations.claimUid]: 'u' }), false);
  assert.equal(isCopy({ [annotations.ownerUid]: 'cluster-uid', [annotations.claimUid]: 'copy' }), true);
});

const restored = (cluster_format: number, changes: Changes) => ({
  changes: { 'db-0': { volume: marked, reports: { revision: 7, cluster_format } }, ...changes },
});
const RAISING = /^RaiseRevision db: /;
const BLOCKED = 'the revision of the restored volumes cannot be raised without db-2';

testRule(raiseRevision, {
  'an older data format needs every member to raise the revision': [
    restored(RAISE_REVISION_FORMAT - 1, { 'db-2': { reports: null } }),
    BLOCKED,
  ],
  'a member with another data directory counts as absent': [
    restored(RAISE_REVISION_FORMAT - 1, { 'db-2': { reports: { incarnation: 'new' } } }),
    BLOCKED,
  ],
  'a pod without a member does not delay the new revision': [
    restored(RAISE_REVISION_FORMAT - 1, { 'db-3': { isEmpty: true } }),
    RAISING,
  ],
  'with the required data format, a quorum raises the revision': [
    restored(RAISE_REVISION_FORMAT, { 'db-2': { reports: null } }),
    RAISING,
  ],
  'the revision is not raised again once one member has reached it': [
    restored(RAISE_REVISION_FORMAT, { 'db-2': { reports: { revision: RAISED } } }),
    null,
  ],
  "the revision on a removed member's volume is ignored": [
    { changes: { 'db-0': { reports: { revision: 7 } }, 'db-3': { volume: marked } } },
    null,
  ],
});
