/** The source cluster that a standby replicates through `spec.bootstrap.follow` until switchover. */
import { labels } from './names.ts';
import type { RaftCluster } from './types.ts';

export type SourceToFollow = NonNullable<NonNullable<RaftCluster['spec']['bootstrap']>['follow']>;

/**
 * The source cluster to replicate; null if there is none, or if the standby is not bootstrapped or is hibernating.
 * After a promotion, `spec.bootstrap.follow` is ignored, except while the follower waits to fence a failover's source.
 */
export function sourceToFollow({ spec, status }: Pick<RaftCluster, 'spec' | 'status'>): SourceToFollow | null {
  const isOver = status.follow?.state === 'TakenOver' && status.follow.awaitsFence !== true;
  if (status.hasFormed !== true || isOver || spec.replicas === 0) return null;
  return spec.bootstrap?.follow ?? null;
}

/** The labels of the follower's pod. They omit the `cluster` label, which the Services use to select members. */
export function followerLabels(name: string): Readonly<Record<string, string>> {
  return { [labels.name]: 'quorate-follower', [labels.instance]: name, [labels.task]: 'follow' };
}
