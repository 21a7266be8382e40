/**
 * The Job that marks a former source as replaced, in case the follower ended before it had done so. The follower itself
 * must not outlive a switchover: after a failback, it would switch over again.
 */

import { sourceMarker } from '../../../api/names.ts';
import type { RaftCluster } from '../../../api/types.ts';
import type { Job } from '../../../kube/kinds.ts';
import type { DesiredState } from '../../../plan/decision.ts';
import { childMeta } from '../../../resources/child-meta.ts';
import { UNLIMITED_RETRIES } from '../../../resources/command-pod.ts';
import { follower } from './follower.ts';

/** Null unless the source awaits its mark. */
export function sourceMarkerJob(cluster: RaftCluster, desired: Pick<DesiredState, 'image'>): Job | null {
  const { follow, ...withoutSource } = cluster.status;
  if (follow?.markSourceBy === undefined) return null;
  // The follower's first pod has no mode yet, but the credentials, and the labels that network policies admit.
  const template = follower({ ...cluster, status: withoutSource }, desired)?.spec?.template;
  if (template?.spec === undefined) return null;
  const containers = template.spec.containers.map((container) => ({
    ...container,
    args: [...(container.args ?? []), '--finish-switchover'],
  }));
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: childMeta(cluster, sourceMarker(cluster.metadata.name)),
    spec: {
      backoffLimit: UNLIMITED_RETRIES,
      template: { ...template, spec: { ...template.spec, containers, restartPolicy: 'OnFailure' } },
    },
  };
}
