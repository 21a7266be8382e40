import assert from 'node:assert/strict';
import { test } from 'node:test';
import { annotations, labels } from '../api/names.ts';
import type { ObjectMeta } from '../kube/types.ts';
import { childMeta } from '../resources/child-meta.ts';
import { clusterOf } from '../resources/testing/specs.ts';
import { isOurSecret, isOurs, NameTaken } from './ownership-proof.ts';

const cluster = clusterOf();
const wanted = childMeta(cluster, 'db');
const labeled = (name: string): ObjectMeta => ({ labels: { [labels.cluster]: name } });
const detached = (uid: string): ObjectMeta => ({ annotations: { [annotations.ownerUid]: uid } });
const controlled = (kind: string, name: string, uid = 'another'): ObjectMeta => ({
  ownerReferences: [{ apiVersion: 'v1', kind, name, uid, controller: true }],
});

const uses = {
  Job: (present: ObjectMeta) => isOurs(present, wanted, false),
  child: (present: ObjectMeta) => isOurs(present, wanted),
  Secret: (present: ObjectMeta) => isOurSecret(present, wanted, false),
  certificate: (present: ObjectMeta) => isOurSecret(present, wanted, true),
};

const objects: readonly [string, ObjectMeta, ownAs: readonly string[]][] = [
  ['the owner reference', controlled('RaftCluster', 'db', cluster.metadata.uid), Object.keys(uses)],
  ['the owner annotation', detached(cluster.metadata.uid), Object.keys(uses)],
  ['only the label', labeled('db'), ['child', 'Secret', 'certificate']],
  ["an earlier cluster's owner", { ...labeled('db'), ...controlled('RaftCluster', 'db') }, ['Secret', 'certificate']],
  ['a Sealed Secret as owner', { ...labeled('db'), ...controlled('SealedSecret', 'x') }, ['Secret', 'certificate']],
  ['a RaftUser as owner', { ...labeled('db'), ...controlled('RaftUser', 'x') }, []],
  ['only the name', {}, ['certificate']],
  ["another cluster's annotation", detached('another'), ['certificate']],
  ["another cluster's label", labeled('other'), []],
];

for (const [what, present, ownAs] of objects) {
  test(`an object with ${what} counts as the cluster's own ${ownAs.join(', ') || 'in no case'}`, () => {
    assert.deepEqual(
      Object.entries(uses).flatMap(([use, isOwn]) => (isOwn(present) ? [use] : [])),
      ownAs,
    );
  });
}

test('a name is taken only temporarily if Kubernetes is about to delete the object', () => {
  for (const [present, isTemporary] of [
    [controlled('RaftCluster', 'db'), true],
    [{ deletionTimestamp: '2026-01-01T00:00:00Z' }, true],
    [controlled('RaftCluster', 'other'), false],
    [controlled('Deployment', 'db'), false],
    [{}, false],
  ] as const) {
    for (const own of [wanted, labeled('db')])
      assert.equal(new NameTaken('Service', present, own).isTemporary, isTemporary, JSON.stringify(present));
  }
});
