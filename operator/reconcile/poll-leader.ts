/**
 * Asks one member for the current leader. Elections are invisible to Kubernetes, but the leader Service must track
 * them. The poll asks a follower, because a follower still responds when the leader fails.
 */

import type { RaftCluster } from '../api/types.ts';
import type { Members } from '../members/types.ts';
import type { ClusterMemories } from './cluster-memory.ts';
import type { Poll } from './member-poller.ts';

export type PollLeaderParts = {
  readonly memories: Pick<ClusterMemories, 'of'>;
  readonly membersOf: (cluster: RaftCluster) => Promise<Members>;
  /** Called when the members of this RaftCluster report a change. */
  readonly changed: (key: string) => void;
};

export function pollLeader({ memories, membersOf, changed }: PollLeaderParts): Poll {
  return async (cluster, pods) => {
    const key = `${cluster.metadata.namespace}/${cluster.metadata.name}`;
    const memory = memories.of(key);
    const pod = pods.find(({ metadata }) => metadata.name !== cluster.status.leader) ?? pods[0]!;
    const result = await membersOf(cluster)
      .then((members) => members.status(pod.metadata.name))
      .then(({ cluster_id, state, leader = 0, config_index = 0 }) => `${cluster_id} ${state} ${leader} ${config_index}`)
      .catch(() => 'unreachable');
    const previous = memory.lastPollResult;
    memory.lastPollResult = result;
    if (previous !== null && previous !== result) changed(key);
  };
}
