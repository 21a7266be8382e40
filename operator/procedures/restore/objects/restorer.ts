/**
 * The Deployment that restores an archive once and serves the snapshot to all initial members. Its pod is recreated if
 * it or its node is lost. The Deployment is deleted after bootstrap.
 */
import { annotations, backupPodLabels, labels, ports, verifyContainer } from '../../../api/names.ts';
import { quantityValue } from '../../../api/quantity.ts';
import {
  type ArchiveToRestore,
  archiveText,
  archiveToRestore,
  restoreDirectory,
  restorerName,
  restoresOwnBackups,
} from '../../../api/restore.ts';
import type { RaftCluster } from '../../../api/types.ts';
import type { Deployment, PodSpec } from '../../../kube/kinds.ts';
import type { DesiredState } from '../../../plan/decision.ts';
import { adminTokenFile, adminTokenMount, adminTokenVolume } from '../../../resources/admin-token-secret.ts';
import { destinationParts } from '../../../resources/backup-destination.ts';
import { besideBackupPods } from '../../../resources/backup-pod.ts';
import { clusterLabels } from '../../../resources/child-meta.ts';
import { commandPod, type QuorateCommand, reportVariable } from '../../../resources/command-pod.ts';
import { singlePodDeployment } from '../../../resources/single-pod-deployment.ts';

const volume = 'quorate-restore';

/** Null if the cluster has no archive to restore. */
export function restorer(cluster: RaftCluster, { image }: Pick<DesiredState, 'image'>): Deployment | null {
  const archive = archiveToRestore(cluster);
  if (archive === null) return null;
  const location = destinationParts(archive);
  const scratch = scratchParts(cluster);
  const { serviceAccountName } = archive;
  const args = restoreArguments(archive);
  const pod = commandPod(cluster, image, {
    task: 'restore',
    // Use the peer port, so that any policy that allows peer traffic also allows fetching the snapshot.
    args: [...args, `--serve=${ports.peer}`, `--token-file=${adminTokenFile}`],
    env: [...location.env, ...scratch.env],
    envFrom: location.envFrom,
    volumes: [...location.volumes, adminTokenVolume(cluster), scratch.volume],
    mounts: [...location.mounts, adminTokenMount, scratch.mount],
  });
  const isOwn = restoresOwnBackups(cluster);
  const spec = isOwn ? { ...verifyingFirst(pod, args), ...besideBackupPods(cluster, cluster.spec.backup!) } : pod;
  // All initial members must fetch from the same pod, because two restore pods can produce different states. A second
  // pod exists only briefly, while the old one terminates.
  return singlePodDeployment(cluster, restorerName(cluster), {
    labels: {
      ...clusterLabels(cluster),
      ...(isOwn && backupPodLabels(cluster.metadata.name)),
      [labels.task]: 'restore',
    },
    annotations: { [annotations.snapshot]: archiveText(archive) },
    spec: serviceAccountName === undefined ? spec : { ...spec, serviceAccountName },
    // The pod starts listening once the snapshot is ready. The probe uses HTTP, because a TCP probe would pass too
    // early with Linkerd, whose proxy accepts connections on every port.
    probes: { readinessProbe: { httpGet: { path: '/readyz', port: ports.peer }, periodSeconds: 1, timeoutSeconds: 5 } },
  });
}

/** Restores in an init container, whose termination message tells the operator the result before any member exists. */
function verifyingFirst(pod: PodSpec, args: readonly string[]): PodSpec {
  const server = pod.containers[0]!;
  const env = [...(server.env ?? []), reportVariable];
  return { ...pod, initContainers: [{ ...server, name: verifyContainer, args: [...args], env }] };
}

export function restoreArguments(archive: ArchiveToRestore): readonly string[] {
  const { address, storeArguments, keyArguments } = destinationParts(archive);
  const { clusterId, timeline, time, revision } = archive;
  return [
    ...['backup', 'restore', `--from=${address}`, ...storeArguments, ...keyArguments],
    ...(clusterId === undefined ? [] : [`--cluster-id=${clusterId}`]),
    ...(timeline === undefined ? [] : [`--timeline=${timeline}`]),
    `--to=${time ?? revision ?? 'latest'}`,
    `--out=${restoreDirectory}/restored`,
  ];
}

/** Space for the restored store and its snapshot file. The command refuses a state that exceeds a member's volume. */
export function scratchParts({ spec }: RaftCluster): {
  readonly env: QuorateCommand['env'];
  readonly volume: QuorateCommand['volumes'][number];
  readonly mount: QuorateCommand['mounts'][number];
} {
  const volumeBytes = quantityValue(spec.storage.size)!;
  return {
    env: [
      { name: 'TMPDIR', value: restoreDirectory },
      { name: 'QUORATE_VOLUME_BYTES', value: String(Math.ceil(volumeBytes)) },
    ],
    volume: { name: volume, emptyDir: { sizeLimit: String(2 * volumeBytes) } },
    mount: { name: volume, mountPath: restoreDirectory },
  };
}
