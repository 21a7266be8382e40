import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clusterOf, configurationOf, memberOf } from '../observe/testing/healthy.ts';
import { effectOf } from './action-effect.ts';
import type { Action } from './actions.ts';

const predict = (action: Action) => effectOf(action, clusterOf().metadata);
const volume = { name: 'data-db-1', uid: 'u', resourceVersion: '1' };
const changed = (fields: object) => ({ kind: 'VolumesChanged', names: [volume.name], fields });

test("a marked volume becomes the RaftCluster's own and an original, unless it is borrowed or a copy", () => {
  const identity = { incarnation: 'i', clusterId: 'aa', memberId: 2, restoredFrom: 'digest' };
  const mark = { kind: 'MarkVolume', volume, ...identity } as const;
  const marks = {
    ...identity,
    home: 'apps/db',
    ownerUid: 'cluster-uid',
    hasArgoCdProtection: true,
    isOriginal: true,
    isCopy: false,
  };
  assert.deepEqual(predict(mark), changed(marks));
  assert.deepEqual(predict({ ...mark, isBorrowed: true }), changed({ ...marks, ownerUid: null }));
  assert.deepEqual(predict({ ...mark, isCopy: true }), changed({ ...marks, isOriginal: false, isCopy: true }));
  assert.deepEqual(predict({ ...mark, minRevision: 9 }), changed({ ...marks, minRevision: 9 }));
});

test('a volume action changes only its own fields', () => {
  assert.deepEqual(predict({ kind: 'ShieldVolumes', volumes: [volume] }), changed({ hasArgoCdProtection: true }));
  assert.deepEqual(predict({ kind: 'ReleaseVolume', volume }), changed({ isReleased: true }));
  assert.deepEqual(predict({ kind: 'DisposeVolume', volume, ownerUid: 'u' }), changed({ isTerminating: true }));
  assert.deepEqual(
    predict({ kind: 'GrowVolume', volume, size: '2Gi' }),
    changed({ requestedBytes: 2 ** 31, capacityBytes: 2 ** 31 }),
  );
});

test('a promotion leaves the other learners as they are', () => {
  const learners = [1, 2].map((ordinal) => memberOf(ordinal, { role: 'Learner' }));
  const effect = predict({ kind: 'Promote', memberId: 2, name: 'db-1', expectedConfigIndex: 9 });
  assert.ok(effect.kind === 'MembersChanged');
  assert.deepEqual(effect.after([memberOf(0), ...learners], 4), [...configurationOf(2).members, learners[1]]);
});
