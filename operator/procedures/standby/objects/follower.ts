/**
 * Implements `spec.bootstrap.follow`: one pod that runs `quorate follow` to replicate a Quorate or etcd cluster and
 * perform the switchover. The pod is called the follower, but it is not a Raft member.
 */
import { followerLabels, type SourceToFollow, sourceToFollow } from '../../../api/follow.ts';
import { follower as nameOf } from '../../../api/names.ts';
import type { RaftCluster } from '../../../api/types.ts';
import type { Deployment } from '../../../kube/kinds.ts';
import type { DesiredState } from '../../../plan/decision.ts';
import { memberParts, scratch, scratchVolume } from '../../../resources/backup-pod.ts';
import { commandPod, withMemberAccount } from '../../../resources/command-pod.ts';
import { paths } from '../../../resources/member-arguments.ts';
import { singlePodDeployment } from '../../../resources/single-pod-deployment.ts';

const MODES: Readonly<Record<SourceToFollow['mode'], readonly string[]>> = {
  Follow: [],
  Switch: ['--switchover'],
  SwitchFrozen: ['--switchover', '--writers-stopped'],
};

/**
 * Null if the cluster has no source or has completed its switchover. A failover must not change the pod template: only
 * the process that saw the promotion fences the source.
 */
export function follower(cluster: RaftCluster, { image }: Pick<DesiredState, 'image'>): Deployment | null {
  const source = sourceToFollow(cluster);
  if (source === null) return null;
  const { endpoints, mode, secretName, rootPasswordSecretRef: root } = source;
  // Do not allow a switchover until the status records the source. A switchover from a small source takes under a
  // second, so it could finish before the operator sees that the cluster is a standby. The operator would then never
  // record the switchover.
  const isRecorded = cluster.status.follow !== undefined;
  const members = memberParts(cluster, undefined);
  const secrets = [
    ...(secretName === undefined ? [] : [{ name: 'quorate-source', mountPath: paths.source, secretName }]),
    ...(root === undefined
      ? []
      : [
          {
            name: 'quorate-source-root',
            mountPath: paths.sourceRoot,
            secretName: root.name,
            items: [{ key: root.key, path: 'password' }],
          },
        ]),
  ];
  const spec = commandPod(cluster, image, {
    task: 'follower',
    args: [
      ...['follow', endpoints.join(','), ...(isRecorded ? MODES[mode] : [])],
      ...(secretName === undefined ? [] : [`--source-credentials=${paths.source}`]),
      ...(root === undefined ? [] : ['--source-user=root', `--source-password-file=${paths.sourceRoot}/password`]),
    ],
    env: [{ name: 'TMPDIR', value: scratch.mountPath }, ...members.env],
    envFrom: [],
    volumes: [
      scratchVolume(cluster),
      ...members.volumes,
      ...secrets.map(({ name, mountPath: _, ...secret }) => ({ name, secret: { ...secret, defaultMode: 0o440 } })),
    ],
    mounts: [
      scratch,
      ...members.mounts,
      ...secrets.map(({ name, mountPath }) => ({ name, mountPath, readOnly: true })),
    ],
  });
  // Two `quorate follow` processes would interfere with each other during a switchover.
  return singlePodDeployment(cluster, nameOf(cluster.metadata.name), {
    labels: followerLabels(cluster.metadata.name),
    scratchVolumeName: scratch.name,
    spec: withMemberAccount(cluster, spec),
    probes: {},
  });
}
