/**
 * The Job of `kubectl quorate drill`, which tests a cluster under faults. The Job runs the writers (test clients) next
 * to the members. The writers finish on their own, even if the CLI exits. If the cluster has backups, the Job first
 * restores the newest one inside its pod, so that the drill never disrupts a cluster that cannot be restored.
 */

import { backupAccountOf } from '../api/backup.ts';
import { currentBackups } from '../api/backup-scope.ts';
import { labels } from '../api/names.ts';
import { quantityValue } from '../api/quantity.ts';
import type { RaftCluster } from '../api/types.ts';
import type { Container, Job, PodSpec } from '../kube/kinds.ts';
import { destinationParts } from './backup-destination.ts';
import { besideBackupPods, memberParts, scratch } from './backup-pod.ts';
import { commandPod, withMemberAccount } from './command-pod.ts';
import { pluginJob } from './plugin-job.ts';

export type DrillRequest = {
  /** The name of the Job. */
  readonly name: string;
  readonly forMs: number;
  /** A Secret with the keys `username` and `password`, if the cluster has users. */
  readonly userSecretName: string | null;
};

/** The containers that restore the newest backup to a file and then build a data directory from it. */
export const restoringContainers = ['fetch-backup', 'restore-backup'] as const;

const userDirectory = '/etc/quorate/user';

export function drillJob(cluster: RaftCluster, image: string, { name, forMs, userSecretName }: DrillRequest): Job {
  const { metadata } = cluster;
  const members = memberParts(cluster, undefined);
  const user = userParts(userSecretName);
  const pod = commandPod(cluster, image, {
    task: 'drill',
    args: ['drill', '--json', `--for=${forMs}ms`],
    env: [...members.env, ...user.env],
    envFrom: [],
    volumes: [...members.volumes, ...user.volumes],
    mounts: [...members.mounts, ...user.mounts],
  });
  return pluginJob(cluster, {
    name,
    labels: { [labels.name]: 'quorate-drill' },
    podLabels: { [labels.name]: 'quorate-drill', [labels.instance]: metadata.name },
    pod: withRestore(cluster, withMemberAccount(cluster, pod)),
    extraSeconds: Math.ceil(forMs / 1000),
  });
}

function withRestore(cluster: RaftCluster, pod: PodSpec): PodSpec {
  const { spec, status } = cluster;
  const { backup } = spec;
  if (backup === undefined || currentBackups(cluster).lastProved === undefined || status.clusterID === undefined)
    return pod;
  const location = destinationParts(backup);
  const [command] = pod.containers;
  const file = `${scratch.mountPath}/newest.snapshot`;
  const container = (index: 0 | 1, args: readonly string[]): Container => ({
    ...command!,
    name: restoringContainers[index],
    args: [...args],
    env: [...(command!.env ?? []), { name: 'TMPDIR', value: scratch.mountPath }, ...location.env],
    ...(location.envFrom.length > 0 ? { envFrom: location.envFrom } : {}),
    volumeMounts: [...(command!.volumeMounts ?? []), scratch, ...location.mounts],
  });
  return {
    ...pod,
    serviceAccountName: backupAccountOf(cluster.metadata.name, backup),
    ...besideBackupPods(cluster, backup),
    initContainers: [
      container(0, [
        ...['backup', 'restore', `--from=${location.address}`, ...location.storeArguments, ...location.keyArguments],
        ...[`--cluster-id=${status.clusterID}`, `--out=${file}`, '--json'],
      ]),
      container(1, [
        ...['snapshot', 'restore', file, `--data-dir=${scratch.mountPath}/restored`],
        '--initial-cluster=restored=127.0.0.1:2380',
      ]),
    ],
    volumes: [
      ...(pod.volumes ?? []),
      ...location.volumes,
      { name: scratch.name, emptyDir: { sizeLimit: scratchSizeLimit(cluster) } },
    ],
  };
}

/** Space for the restored store, its snapshot file and the data directory. Each is at most the size of a volume. */
function scratchSizeLimit({ spec, status }: RaftCluster): string {
  return String(3 * quantityValue(status.volumeSize ?? spec.storage.size)!);
}

function userParts(secretName: string | null): {
  readonly env: NonNullable<Container['env']>;
  readonly volumes: NonNullable<PodSpec['volumes']>;
  readonly mounts: NonNullable<Container['volumeMounts']>;
} {
  if (secretName === null) return { env: [], volumes: [], mounts: [] };
  const name = 'quorate-user';
  return {
    env: [
      { name: 'QUORATE_USER', valueFrom: { secretKeyRef: { name: secretName, key: 'username' } } },
      { name: 'QUORATE_PASSWORD_FILE', value: `${userDirectory}/password` },
    ],
    volumes: [{ name, secret: { secretName, defaultMode: 0o440, items: [{ key: 'password', path: 'password' }] } }],
    mounts: [{ name, mountPath: userDirectory, readOnly: true }],
  };
}
