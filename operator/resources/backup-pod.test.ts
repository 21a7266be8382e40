import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftClusterSpecInput } from '../api/types.ts';
import type { Pod } from '../kube/kinds.ts';
import { backupJob } from './backup-job.ts';
import { logArchiver } from './log-archiver.ts';
import { clusterOf, desired } from './testing/specs.ts';

const backup = { destination: { volume: { claimName: 'backups' } }, schedule: '0 3 * * *', continuous: true };
const worthless = 'cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes';

/** The pods of a backup and of the log's archiver. */
function podsOf(spec: RaftClusterSpecInput): { readonly job: Pod; readonly archiver: Pod } {
  const proved = { name: 'b', revision: 1, takenAt: 'T', proof: 'Compared' as const };
  const cluster = clusterOf({ backup, ...spec }, { hasFormed: true, backup: { lastProved: proved } });
  const job = backupJob(cluster, cluster.spec.backup!, 'image', { name: 'b', uid: 'u' });
  return { job: job.spec!.template, archiver: logArchiver(cluster, desired)!.spec!.template };
}

test('labels and annotations of podTemplate reach the pods of backups, by which a service mesh leaves them alone', () => {
  const podTemplate = { labels: { team: 'a' }, annotations: { 'linkerd.io/inject': 'disabled' } };
  for (const { metadata } of Object.values(podsOf({ podTemplate }))) {
    assert.equal(metadata?.labels?.['team'], 'a');
    assert.equal(metadata.annotations?.['linkerd.io/inject'], 'disabled');
    assert.equal(metadata.labels['app.kubernetes.io/name'], 'quorate-backup');
  }
});

test('the folder of the pod that archives the log keeps no node from being taken away', () => {
  const { archiver } = podsOf({});
  const directory = archiver.spec?.volumes?.find(({ emptyDir }) => emptyDir !== undefined)?.name;
  assert.equal(archiver.metadata?.annotations?.[worthless], directory);
  const more = podsOf({ podTemplate: { annotations: { [worthless]: 'mine' } } }).archiver;
  assert.equal(more.metadata?.annotations?.[worthless], `mine,${directory}`);
});

test('a pod of a backup leaves a dead node soon, whatever else it tolerates', () => {
  const { tolerations = [] } = podsOf({ scheduling: { tolerations: [{ operator: 'Exists' }] } }).job.spec ?? {};
  const leaving = tolerations.filter(({ tolerationSeconds }) => tolerationSeconds === 60).map(({ key }) => key);
  assert.deepEqual(leaving, ['node.kubernetes.io/not-ready', 'node.kubernetes.io/unreachable']);
});
