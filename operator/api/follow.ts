/** The source cluster that a standby replicates through `spec.bootstrap.follow` until switchover. */
import type { RaftCluster } from './types.ts';

export type SourceToFollow = NonNullable<NonNullable<RaftCluster['spec']['bootstrap']>['follow']>;

/**
 * The source cluster to replicate; null if there is none, or if the standby is not bootstrapped or is hibernating.
 * After a switchover, `spec.bootstrap.follow` is ignored.
 */
export function sourceToFollow({ spec, status }: Pick<RaftCluster, 'spec' | 'status'>): SourceToFollow | null {
  if (status.hasFormed !== true || status.follow?.state === 'TakenOver' || spec.replicas === 0) return null;
  return spec.bootstrap?.follow ?? null;
}
