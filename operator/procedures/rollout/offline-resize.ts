/** Finds the pods that must restart to finish the expansion of their volume. */
import type { ClusterView, Instance } from '../../view/cluster-view.ts';
import { isInRollout } from '../../view/held-template.ts';

const RESIZE_TIMEOUT_MS = 300_000;

/**
 * Whether the online resize of a volume's file system is stuck. A resize usually takes a minute or two. Returns false
 * if the pod was already restarted during the resize, because another restart would not help.
 */
export function isResizeStuck({ nowMs }: ClusterView, { pod, volume }: Instance): boolean {
  if (pod?.deletionDueMs !== null || volume?.isTerminating !== false) return false;
  const { resizePendingSinceMs } = volume;
  if (resizePendingSinceMs === null || pod.createdMs > resizePendingSinceMs) return false;
  return nowMs - resizePendingSinceMs >= RESIZE_TIMEOUT_MS;
}

/** Such a pod restarts before any member, because a policy may refuse a member's eviction forever. */
export function mustRestartToJoin(view: ClusterView, instance: Instance): boolean {
  if (view.configuration === null || instance.member !== null) return false;
  return isInRollout(view, instance) && isResizeStuck(view, instance);
}
