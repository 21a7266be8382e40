/** Describes a cluster's replication state for `quorate status`. */
import type { ApiStatus } from '../client/api/status.ts';

/** Returns null for an ordinary cluster, whose state is `Primary`. */
export function replicationLine({
  following,
  replication,
}: Pick<ApiStatus, 'following' | 'replication'>): string | null {
  const state = stateOf(following, replication);
  if (state === null) return null;
  const { synced, problem } = replication ?? {};
  const sentences = [
    state,
    ...(synced === undefined ? [] : [`Last in sync at revision ${synced.revision}, ${synced.time}`]),
    ...(problem === undefined ? [] : [`The follower reports: ${problem}`]),
  ];
  return `Replication: ${sentences.join('. ')}.`;
}

function stateOf(source: string | undefined, replication: ApiStatus['replication']): string | null {
  switch (replication?.state ?? (source === undefined ? 'Primary' : 'Unverified')) {
    case 'Primary':
      return null;
    case 'AwaitingSource':
      return 'read-only standby that has not reached its source yet';
    case 'Copying':
      return `read-only standby of cluster ${source}, with an incomplete copy`;
    case 'Following':
      return `read-only standby of cluster ${source}`;
    case 'Unverified':
      return `read-only, follows cluster ${source}; its copy has not been verified`;
    case 'Diverged':
      return `diverged from cluster ${source}: ${replication?.reason}`;
    case 'Promoted':
      return `promoted in place of cluster ${replication?.promotion?.source}`;
    case 'Fenced':
      if (replication?.replaced)
        return `replaced by cluster ${source}; fenced, and serves only serializable and past reads`;
      return `fenced and read-only, in favor of cluster ${source}`;
  }
}
