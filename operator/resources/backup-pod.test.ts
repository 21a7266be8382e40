import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftClusterSpecInput } from '../api/types.ts';
import type { Pod } from '../kube/kinds.ts';
import { backupJob } from './backup-job.ts';
import { logArchiver } from './log-archiver.ts';
import { clusterOf, desired } from './testing/specs.ts';

const backup = { destination: { volume: { claimName: 'backups' } }, schedule: '0 3 * * *', continuous: true };
const worthless = 'cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes';

/** The pods of a backup Job and of the log archiver. */
function podsOf(spec: RaftClusterSpecInput): { readonly job: Pod; readonly archiver: Pod } {
  const verified = { name: 'b', revision: 1, takenAt: 'T', proof: 'Compared' as const };
  const cluster = clusterOf({ backup, ...spec }, { hasFormed: true, backup: { lastProved: verified } });
  const job = backupJob(cluster, cluster.spec.backup!, 'image', { name: 'b', uid: 'u' });
  return { job: job.spec!.template, archiver: logArchiver(cluster, desired)!.spec!.template };
}

test('backup pods get the podTemplate labels and annotations, which can exclude them from a service mesh', () => {
  const podTemplate = { labels: { team: 'a' }, annotations: { 'linkerd.io/inject': 'disabled' } };
  for (const { metadata } of Object.values(podsOf({ podTemplate }))) {
    assert.equal(metadata?.labels?.['team'], 'a');
    assert.equal(metadata.annotations?.['linkerd.io/inject'], 'disabled');
    assert.equal(metadata.labels['app.kubernetes.io/name'], 'quorate-backup');
  }
});

test("the archiver's scratch volume does not block node scale-down", () => {
  const { archiver } = podsOf({});
  const directory = archiver.spec?.volumes?.find(({ emptyDir }) => emptyDir !== undefined)?.name;
  assert.equal(archiver.metadata?.annotations?.[worthless], directory);
  const more = podsOf({ podTemplate: { annotations: { [worthless]: 'mine' } } }).archiver;
  assert.equal(more.metadata?.annotations?.[worthless], `mine,${directory}`);
});

test('a backup pod leaves a dead node quickly, regardless of its other tolerations', () => {
  const { tolerations = [] } = podsOf({ scheduling: { tolerations: [{ operator: 'Exists' }] } }).job.spec ?? {};
  const leaving = tolerations.filter(({ tolerationSeconds }) => tolerationSeconds === 60).map(({ key }) => key);
  assert.deepEqual(leaving, ['node.kubernetes.io/not-ready', 'node.kubernetes.io/unreachable']);
});

test('a Job that cannot be told all pinned backups prunes nothing', () => {
  const cluster = clusterOf({ backup }, { hasFormed: true });
  for (const [count, prunes] of [
    [2000, true],
    [2001, false],
  ] as const) {
    const ids = Array.from({ length: count }, (_, at) => `${10 ** 15 + at}-20261223T170500Z`);
    const known = { pinned: ids, expected: [...ids, ...ids].map((id) => `${'f'.repeat(16)}/${id}`) };
    const job = backupJob(cluster, cluster.spec.backup!, 'image', { name: 'b', uid: 'u' }, known);
    const { args = [], env = [] } = job.spec!.template.spec!.containers[0]!;
    assert.equal(args.includes('--keep=30'), prunes);
    assert.ok(env.every(({ value = '' }) => value.length < 128_000));
  }
});
