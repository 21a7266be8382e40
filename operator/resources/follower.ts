/** What `spec.bootstrap.follow` asks for: one pod that has the cluster follow another one, or an etcd, and take over from it. */
import { type SourceToFollow, sourceToFollow } from '../api/follow.ts';
import { labels, follower as nameOf } from '../api/names.ts';
import type { RaftCluster } from '../api/types.ts';
import type { DesiredState } from '../decide/types.ts';
import type { Deployment } from '../kube/kinds.ts';
import { memberParts, scratch, scratchVolume } from './backup-pod.ts';
import { commandPod, withMemberAccount } from './command-pod.ts';
import { paths } from './member-arguments.ts';
import { singlePodDeployment } from './single-pod-deployment.ts';

const MODES: Readonly<Record<SourceToFollow['mode'], readonly string[]>> = {
  Follow: [],
  Switch: ['--switch'],
  SwitchFrozen: ['--switch', '--frozen'],
};
const credentials = 'quorate-source';

/** Null for a cluster that follows none, or has taken over. */
export function follower(cluster: RaftCluster, { image }: Pick<DesiredState, 'image'>): Deployment | null {
  const source = sourceToFollow(cluster);
  if (source === null) return null;
  const { endpoints, mode, secretName } = source;
  // A small source is taken over from within a second. Unless it was written down before whom the cluster follows, nobody could tell it
  // from a cluster with keys of its own.
  const isWrittenDown = cluster.status.follow !== undefined;
  const members = memberParts(cluster, undefined);
  const secret =
    secretName === undefined ? [] : [{ name: credentials, secret: { secretName, defaultMode: 0o440 } } as const];
  const spec = commandPod(cluster, image, {
    task: 'follower',
    args: [
      ...['follow', endpoints.join(','), ...(isWrittenDown ? MODES[mode] : [])],
      ...(secretName === undefined ? [] : [`--source-credentials=${paths.source}`]),
    ],
    env: [{ name: 'TMPDIR', value: scratch.mountPath }, ...members.env],
    envFrom: [],
    volumes: [scratchVolume(cluster), ...members.volumes, ...secret],
    mounts: [
      scratch,
      ...members.mounts,
      ...secret.map(({ name }) => ({ name, mountPath: paths.source, readOnly: true })),
    ],
  });
  // Two would disturb each other in the middle of a switch.
  return singlePodDeployment(cluster, nameOf(cluster.metadata.name), {
    // It lacks the label `cluster`, by which Services find members.
    labels: { [labels.name]: 'quorate-follower', [labels.instance]: cluster.metadata.name, [labels.task]: 'follow' },
    scratchVolumeName: scratch.name,
    spec: withMemberAccount(cluster, spec),
    probes: {},
  });
}
