/** Reads the progress of the Job that looks for backups of a RaftCluster before its bootstrap. */
import * as z from 'zod';
import { BACKUP_KIND_MISSING, type BackupSpec, locationDigest } from '../../api/backup.ts';
import { annotations, backupCheck, labels } from '../../api/names.ts';
import type { RaftCluster } from '../../api/types.ts';
import type { Job, Pod } from '../../kube/kinds.ts';
import type { Cache, Stored } from '../../kube/types.ts';
import type { WarningsOf } from '../pods/warning-events.ts';
import type { BackupCheckView } from '../types.ts';
import { readAuxiliaryPod, whyNotReady } from './auxiliary-pod.ts';

const reportSchema = z.object({
  clusters: z.array(z.object({ cluster_id: z.string(), from: z.string(), until: z.string() })),
  overlap: z.boolean(),
});

/**
 * @param pods all pods of the cluster
 * @param jobs null if the operator cannot run Jobs
 */
export async function viewBackupCheck(
  { namespace, name, uid }: RaftCluster['metadata'],
  backup: BackupSpec,
  pods: readonly Stored<Pod>[],
  jobs: Pick<Cache<Job>, 'get'> | null,
  warningsOf: WarningsOf,
): Promise<BackupCheckView> {
  if (jobs === null) return { kind: 'Pending', problem: BACKUP_KIND_MISSING };
  const location = locationDigest(backup);
  const attempts = pods
    .filter(
      ({ metadata }) =>
        metadata.labels?.[labels.task] === 'check-backups' &&
        metadata.annotations?.[annotations.ownerUid] === uid &&
        metadata.annotations[annotations.snapshot] === location &&
        metadata.deletionTimestamp === undefined,
    )
    .sort((a, b) => (b.metadata.creationTimestamp ?? '').localeCompare(a.metadata.creationTimestamp ?? ''));
  const pod = attempts.find(({ status }) => status?.phase !== 'Failed');
  const command = pod && readAuxiliaryPod(pod, 'backup');
  if (command?.kind === 'Done') {
    const report = command.report(reportSchema);
    if (report === null) return { kind: 'Unreported' };
    const { clusters, overlap } = report;
    const spans = clusters.map(({ cluster_id: clusterID, from, until }) => ({ clusterID, from, until }));
    return { kind: 'Done', found: { location, clusters: spans, overlap } };
  }
  const problem =
    attempts.map((one) => whyNotReady(readAuxiliaryPod(one, 'backup'))).find((cause) => cause !== null) ?? null;
  const waiting = pod ?? jobs.get(namespace, backupCheck(name));
  if (problem !== null || waiting === null || command?.kind === 'Running') return { kind: 'Pending', problem };
  const [warning] = await warningsOf({ namespace, by: { uid: waiting.metadata.uid } });
  return { kind: 'Pending', problem: warning?.message ?? null };
}
