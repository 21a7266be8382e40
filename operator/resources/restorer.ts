/**
 * The Deployment that restores an archive once, and hands the result to all founders of a new cluster. Its pod is made
 * anew when it is lost, with its node or otherwise. It goes once the cluster has formed.
 */
import { annotations, labels, ports, restorer as restorerName } from '../api/names.ts';
import { quantityValue } from '../api/quantity.ts';
import { type ArchiveToRestore, archiveText, archiveToRestore, restoreDirectory } from '../api/restore.ts';
import type { RaftCluster } from '../api/types.ts';
import type { DesiredState } from '../decide/types.ts';
import type { Deployment } from '../kube/kinds.ts';
import { adminTokenFile, adminTokenMount, adminTokenVolume } from './admin-token-secret.ts';
import { destinationParts } from './backup-destination.ts';
import { clusterLabels } from './child-meta.ts';
import { commandPod } from './command-pod.ts';
import { singlePodDeployment } from './single-pod-deployment.ts';

const volume = 'quorate-restore';

/** Null for a cluster that begins with no archive, or has begun. */
export function restorer(cluster: RaftCluster, { image }: Pick<DesiredState, 'image'>): Deployment | null {
  const archive = archiveToRestore(cluster);
  if (archive === null) return null;
  const location = destinationParts(archive);
  const { serviceAccountName } = archive;
  const spec = commandPod(cluster, image, {
    task: 'restore',
    args: [
      ...['backup', 'restore', `--from=${location.address}`, ...location.storeArguments, ...location.keyArguments],
      ...(archive.clusterId === undefined ? [] : [`--cluster-id=${archive.clusterId}`]),
      `--to=${targetOf(archive)}`,
      `--out=${restoreDirectory}/restored`,
      // The port that members have for each other: what lets these through lets founders fetch from here.
      ...[`--serve=${ports.peer}`, `--token-file=${adminTokenFile}`],
    ],
    env: [...location.env, { name: 'TMPDIR', value: restoreDirectory }],
    envFrom: location.envFrom,
    volumes: [...location.volumes, adminTokenVolume(cluster), { name: volume, emptyDir: { sizeLimit: room(cluster) } }],
    mounts: [...location.mounts, adminTokenMount, { name: volume, mountPath: restoreDirectory }],
  });
  // Two pods can come to two states, and there are two while one of them ends: founders must all have fetched from the same one.
  return singlePodDeployment(cluster, restorerName(cluster.metadata.name), {
    labels: { ...clusterLabels(cluster), [labels.task]: 'restore' },
    annotations: { [annotations.snapshot]: archiveText(archive) },
    spec: serviceAccountName === undefined ? spec : { ...spec, serviceAccountName },
    // The pod listens once the snapshot is ready. A TCP probe would pass earlier, because Linkerd's proxy accepts on every
    // port. Older images respond to this path with the snapshot, which passes the probe too.
    probes: { readinessProbe: { httpGet: { path: '/readyz', port: ports.peer }, periodSeconds: 1, timeoutSeconds: 5 } },
  });
}

function targetOf({ time, revision }: ArchiveToRestore): string {
  return time ?? String(revision ?? 'latest');
}

/** The entries are played into a store, and the store is written to a file: each is at most as large as a member's volume. */
function room({ spec }: RaftCluster): string {
  return String(2 * quantityValue(spec.storage.size)!);
}
