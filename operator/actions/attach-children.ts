/** Hands the objects that deletion protection has detached back to the garbage collector. */
import { labels } from '../api/names.ts';
import type { RaftCluster } from '../api/types.ts';
import { isKubeError } from '../kube/errors.ts';
import { secretKind, statefulSetKind } from '../kube/kinds.ts';
import type { Kind, KubeObject } from '../kube/types.ts';
import { isDetachedFrom } from '../observe/ownership.ts';
import { childMeta } from '../resources/child-meta.ts';
import { prunedKinds } from '../resources/child-objects.ts';
import type { ActionContext } from './context.ts';

/** Skips a kind that the API server rejects or does not serve, which must not block the deletion. @throws KubeError */
export async function attachChildren(cluster: RaftCluster, context: ActionContext): Promise<void> {
  for (const kind of [statefulSetKind, secretKind, ...prunedKinds]) {
    try {
      await attachAll(kind, cluster, context);
    } catch (error) {
      if (!isKubeError(error, 'KindNotServed', 'Forbidden', 'Unauthorized', 'Invalid', 'BadRequest')) throw error;
    }
  }
}

async function attachAll(kind: Kind<KubeObject>, cluster: RaftCluster, { api, fence }: ActionContext): Promise<void> {
  const { namespace } = cluster.metadata;
  const { items } = await api.list(kind, { namespace, labelSelector: `${labels.cluster}=${cluster.metadata.name}` });
  for (const { metadata } of items) {
    if (!isDetachedFrom(cluster, metadata)) continue;
    const { name, uid, resourceVersion } = metadata;
    const patch = { metadata: { ownerReferences: childMeta(cluster, name).ownerReferences } };
    await api.patch(kind, { namespace, name }, patch, { uid, resourceVersion, ...fence.options });
  }
}
