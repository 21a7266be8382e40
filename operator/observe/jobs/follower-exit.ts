/** Reads how the follower's process last ended. Its pod is not cached, so this is only done while a fence is awaited. */
import { followerLabels } from '../../api/follow.ts';
import type { RaftCluster } from '../../api/types.ts';
import { controllerOf } from '../../kube/controller-of.ts';
import { podKind } from '../../kube/kinds.ts';
import type { KubeApi } from '../../kube/types.ts';
import type { FollowerExit } from '../types.ts';
import { isActivePod, readAuxiliaryPod } from './auxiliary-pod.ts';

export async function readFollowerExit(
  { metadata, status }: RaftCluster,
  api: Pick<KubeApi, 'list'>,
): Promise<FollowerExit | undefined> {
  if (status.follow?.awaitsFence !== true) return undefined;
  const labelSelector = Object.entries(followerLabels(metadata.name))
    .map(([key, value]) => `${key}=${value}`)
    .join(',');
  const { items } = await api.list(podKind, { namespace: metadata.namespace, labelSelector });
  return (
    items
      // The pods of the Job that marks the source have the same labels.
      .filter((pod) => controllerOf(pod.metadata)?.kind === 'ReplicaSet')
      // A follower that is stopped before it has seen the promotion also exits with 0.
      .filter(isActivePod)
      .flatMap((pod) => readAuxiliaryPod(pod, 'follower').exit ?? [])
      .map(({ finishedAtMs, code }) => ({ atMs: finishedAtMs, hasSucceeded: code === 0 }))
      .toSorted((a, b) => b.atMs - a.atMs)[0]
  );
}
