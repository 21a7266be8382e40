/**
 * The Deployment that restores an archive once and serves the snapshot to all initial members. Its pod is recreated if
 * it or its node is lost. The Deployment is deleted after bootstrap.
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

/** Null if the cluster has no archive to restore or is already bootstrapped. */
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
      ...(archive.timeline === undefined ? [] : [`--timeline=${archive.timeline}`]),
      `--to=${targetOf(archive)}`,
      `--out=${restoreDirectory}/restored`,
      // Use the peer port, so that any policy that allows peer traffic also allows fetching the snapshot.
      ...[`--serve=${ports.peer}`, `--token-file=${adminTokenFile}`],
    ],
    env: [...location.env, { name: 'TMPDIR', value: restoreDirectory }],
    envFrom: location.envFrom,
    volumes: [
      ...location.volumes,
      adminTokenVolume(cluster),
      { name: volume, emptyDir: { sizeLimit: scratchSizeLimit(cluster) } },
    ],
    mounts: [...location.mounts, adminTokenMount, { name: volume, mountPath: restoreDirectory }],
  });
  // All initial members must fetch from the same pod, because two restore pods can produce different states. A second
  // pod exists only briefly, while the old one terminates.
  return singlePodDeployment(cluster, restorerName(cluster.metadata.name), {
    labels: { ...clusterLabels(cluster), [labels.task]: 'restore' },
    annotations: { [annotations.snapshot]: archiveText(archive) },
    spec: serviceAccountName === undefined ? spec : { ...spec, serviceAccountName },
    // The pod starts listening once the snapshot is ready. The probe uses HTTP, because a TCP probe would pass too
    // early with Linkerd, whose proxy accepts connections on every port. Older images have no /readyz, but respond to
    // any path with the snapshot, so they pass too.
    probes: { readinessProbe: { httpGet: { path: '/readyz', port: ports.peer }, periodSeconds: 1, timeoutSeconds: 5 } },
  });
}

function targetOf({ time, revision }: ArchiveToRestore): string {
  return time ?? String(revision ?? 'latest');
}

/** Space for the restored store and its snapshot file. Each is at most the size of a member's volume. */
function scratchSizeLimit({ spec }: RaftCluster): string {
  return String(2 * quantityValue(spec.storage.size)!);
}
