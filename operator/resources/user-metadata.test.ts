import assert from 'node:assert/strict';
import { test } from 'node:test';
import { childObjects } from '../decide/child-objects.ts';
import type { StatefulSet } from '../kube/kinds.ts';
import { backupJob, raftBackup } from './backup-job.ts';
import { backupAccount } from './backup-pod.ts';
import { templateHash } from './pod-template.ts';
import { statefulSet } from './stateful-set.ts';
import { clusterOf, desired, nothingLive } from './testing/specs.ts';
import { inheritMetadata, metadataPatch, withCommonMetadata } from './user-metadata.ts';

const commonMetadata = { labels: { team: 'a' }, annotations: { note: 'b' } };

test('every object and pod template gets the common metadata, and no selector, claim template or hash does', () => {
  const spec = { readReplicas: 1, deletionProtection: true, backup: { destination: { volume: { claimName: 'b' } } } };
  const cluster = clusterOf({ ...spec, commonMetadata });
  const objects = [
    ...childObjects(cluster, desired, nothingLive).map(({ object }) => object),
    backupJob(cluster, cluster.spec.backup!, 'image', { name: 'run', uid: 'u' }),
    raftBackup(cluster, 'run', 0),
    backupAccount(cluster),
  ] as StatefulSet[];
  for (const object of objects) {
    const { template = object, ...rest } = object.spec ?? {};
    for (const { metadata } of [object, template]) {
      assert.deepEqual([metadata?.labels?.['team'], metadata?.annotations?.['note']], ['a', 'b'], object.kind);
    }
    assert.doesNotMatch(JSON.stringify(rest), /"team"/);
  }
  assert.equal(templateHash(cluster, desired, 'Voters'), templateHash(clusterOf(spec), desired, 'Voters'));
});

test("an object's own keys win, and only inherited keys are removed later", () => {
  const own = { metadata: { labels: { team: 'own' } } };
  const labeled = withCommonMetadata(clusterOf({ commonMetadata }), own);
  assert.equal(labeled.metadata.labels.team, 'own');
  assert.deepEqual(withCommonMetadata(clusterOf(), labeled).metadata, { ...own.metadata, annotations: {} });
  assert.deepEqual(metadataPatch(labeled.metadata, inheritMetadata(clusterOf(), {})), {
    labels: {},
    annotations: { note: null, 'quorate.dev/template-keys': null },
  });
  assert.deepEqual(withCommonMetadata(clusterOf(), own), own);
});

test('claim labels enter only a new StatefulSet, because claim templates are immutable', () => {
  const cluster = clusterOf({ storage: { claimLabels: { team: 'new' } } });
  const readTeam = (Voters: typeof nothingLive.sets.Voters) =>
    statefulSet(cluster, desired, 'Voters', { sets: { Voters, Readers: null } }).spec?.volumeClaimTemplates?.[0]
      ?.metadata?.labels?.['team'];
  const live = { replicas: 3, start: 0, claimSize: '1Gi', claimOwnerUid: 'u' };
  assert.deepEqual([null, live, { ...live, claimLabels: { team: 'old' } }].map(readTeam), ['new', undefined, 'old']);
});
