/** A pod that reads from the members and writes to the backup destination. No other pod has credentials for both. */
import { type BackupSpec, backupAccountOf } from '../api/backup.ts';
import * as names from '../api/names.ts';
import { restoresOwnBackups } from '../api/restore.ts';
import type { RaftCluster } from '../api/types.ts';
import type { Container, PodSpec, ServiceAccount } from '../kube/kinds.ts';
import { adminTokenFile, adminTokenMount, adminTokenVolume } from './admin-token-secret.ts';
import { destinationParts } from './backup-destination.ts';
import { childMeta } from './child-meta.ts';
import { commandPod } from './command-pod.ts';
import { detachedIfProtected } from './deletion-protection.ts';
import { clientScheme, paths } from './member-arguments.ts';
import { clientTlsFiles, clientTlsVariables, type Variables } from './quorate-container.ts';
import { withCommonMetadata } from './user-metadata.ts';

type Volume = NonNullable<PodSpec['volumes']>[number];
type Mount = NonNullable<Container['volumeMounts']>[number];

/** The directory in which a pod unpacks backups. */
export const scratch: Mount = { name: 'quorate-scratch', mountPath: '/data/scratch' };

/**
 * A scratch volume for the whole store. It is limited to the size of a member's volume, so that the pod cannot fill the
 * node's disk.
 */
export function scratchVolume({ spec, status }: RaftCluster): Volume {
  return { name: scratch.name, emptyDir: { sizeLimit: status.volumeSize ?? spec.storage.size } };
}

/**
 * @param command the `quorate backup` subcommand and its arguments
 * @param leader the leader's pod, which is contacted last because it is the busiest. Omit it for a long-running pod:
 * the pod's spec would change with every election, and the pod would be recreated.
 */
export function backupPod(
  cluster: RaftCluster,
  backup: BackupSpec,
  image: string,
  [command, ...args]: readonly string[],
  { leader, env = [] }: { readonly leader?: string | undefined; readonly env?: Variables } = {},
): PodSpec {
  const location = destinationParts(backup);
  const members = memberParts(cluster, leader);
  const spec = commandPod(cluster, image, {
    task: 'backup',
    args: [
      'backup',
      command!,
      `--to=${location.address}`,
      ...location.storeArguments,
      ...location.keyArguments,
      ...args,
    ],
    env: [
      { name: 'TMPDIR', value: scratch.mountPath },
      raftClusterVariable(cluster),
      ...members.env,
      ...location.env,
      ...env,
    ],
    envFrom: location.envFrom,
    volumes: [scratchVolume(cluster), ...members.volumes, ...location.volumes],
    mounts: [scratch, ...members.mounts, ...location.mounts],
  });
  return { ...spec, serviceAccountName: backupAccountOf(cluster.metadata.name, backup) };
}

/** Names the RaftCluster in the records of its backups, and selects those records in the check before a bootstrap. */
export function raftClusterVariable({ metadata }: RaftCluster): Variables[number] {
  return { name: 'QUORATE_RAFT_CLUSTER', value: `${metadata.namespace}/${metadata.name}` };
}

/**
 * Colocates a pod with the log archiver or a restore pod. The destination volume may be attachable to only one node,
 * and they keep it mounted. This replaces the pod's preference for the members' nodes: they have that preference too,
 * and if they run elsewhere anyway, the two would cancel out.
 */
export function besideBackupPods(cluster: RaftCluster, backup: BackupSpec): Pick<PodSpec, 'affinity'> {
  if (backup.destination.volume === undefined || !(backup.continuous || restoresOwnBackups(cluster))) return {};
  const labelSelector = { matchLabels: names.backupPodLabels(cluster.metadata.name) };
  const podAffinityTerm = { labelSelector, topologyKey: 'kubernetes.io/hostname' };
  const preferred = [{ weight: 100, podAffinityTerm }];
  return { affinity: { podAffinity: { preferredDuringSchedulingIgnoredDuringExecution: preferred } } };
}

/**
 * The ServiceAccount of backup pods. It has no RBAC permissions, and only identifies the pods to object stores and in
 * audit logs.
 */
export function backupAccount(cluster: RaftCluster): ServiceAccount {
  return withCommonMetadata(
    cluster,
    detachedIfProtected(cluster, {
      apiVersion: 'v1',
      kind: 'ServiceAccount',
      metadata: childMeta(cluster, names.backupAccount(cluster.metadata.name)),
      automountServiceAccountToken: false,
    }),
  );
}

/** The addresses, token and certificates that a pod needs to connect to the members. */
export function memberParts(
  cluster: RaftCluster,
  leader: string | undefined,
): {
  readonly env: Variables;
  readonly volumes: readonly Volume[];
  readonly mounts: readonly Mount[];
} {
  const { metadata, spec } = cluster;
  const pods = Array.from({ length: spec.replicas }, (_, ordinal) => names.podName(metadata.name, 'Voters', ordinal));
  const leaderLast = [...pods.filter((pod) => pod !== leader), ...pods.filter((pod) => pod === leader)];
  const urls = leaderLast.map(
    (pod) =>
      `${clientScheme(cluster)}://${names.podHost(names.peerService(cluster), metadata.namespace, pod)}:${names.ports.client}`,
  );
  const files = clientTlsFiles(cluster);
  const name = 'quorate-client-tls';
  const certificates: Volume = {
    name,
    secret: {
      secretName: spec.tls.client.secretName ?? names.tlsSecret(metadata.name, 'client'),
      defaultMode: 0o440,
      items: files.map(({ file }) => ({ key: file, path: file })),
    },
  };
  return {
    env: [
      { name: 'QUORATE_ENDPOINTS', value: urls.join(',') },
      { name: 'QUORATE_TOKEN_FILE', value: adminTokenFile },
      ...clientTlsVariables(cluster),
    ],
    volumes: [adminTokenVolume(cluster), ...(files.length === 0 ? [] : [certificates])],
    mounts: [adminTokenMount, ...(files.length === 0 ? [] : [{ name, mountPath: paths.clientTls, readOnly: true }])],
  };
}
