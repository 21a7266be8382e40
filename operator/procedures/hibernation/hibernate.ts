/**
 * Setting `replicas` to 0 stops all pods and preserves the volumes and the membership. When `replicas` is raised again,
 * the operator first restarts all previous members and only then scales. Starting fewer members could leave the cluster
 * without a quorum of its previous voters.
 */
import type { SetName } from '../../api/names.ts';
import { type ClusterView, endOfData, hasMembers } from '../../view/cluster-view.ts';
import { scaleSet } from '../membership/scale-statefulset.ts';
import { action, note, type Outcome, type Rule, record, SOON_MS, skip, wait } from '../rule.ts';

export const hibernate: Rule = (view) => {
  if (!hasMembers(view)) return skip;
  return view.spec.replicas === 0 ? stopAllPods(view) : resume(view);
};

function stopAllPods(view: ClusterView): Outcome {
  const { status, sets, cluster } = view;
  const { name } = cluster.metadata;
  if (status.hibernation === undefined) {
    if (sets.Voters === null) return wait('the StatefulSet is being created', [], { requeueAfterMs: SOON_MS });
    const hibernation = sizesToResume(view);
    const message = `Stopping ${sets.Voters.replicas} members; their volumes are retained`;
    return action(
      { kind: 'Record', status: { hibernation }, event: { type: 'Normal', reason: 'Hibernating', message } },
      name,
      'spec.replicas is 0',
    );
  }
  const scaled = scaleBoth(view, { Voters: 0, Readers: 0 }, 'spec.replicas is 0');
  return (
    scaled ??
    wait('spec.replicas is 0: the pods are stopped, and the volumes are retained', [], { requeueAfterMs: null })
  );
}

/**
 * Right after a quorum recovery, the StatefulSet runs only the survivor's ordinal, which need not be 0. The size counts
 * from ordinal 0, so that the survivor is included when the cluster resumes.
 */
export function sizesToResume({ sets }: ClusterView): NonNullable<ClusterView['status']['hibernation']> {
  const { start = 0, replicas = 0 } = sets.Voters ?? {};
  return { replicas: start + replicas, readReplicas: sets.Readers?.replicas ?? 0 };
}

function resume(view: ClusterView): Outcome {
  const { status, sets, cluster, configuration } = view;
  const { hibernation } = status;
  if (hibernation === undefined) return skip;
  if (sets.Voters === null) return wait('the StatefulSet is being created', [], { requeueAfterMs: SOON_MS });
  // More volumes may have appeared since the sizes were recorded: a user who restores a cluster from its volumes binds
  // them one at a time.
  const sizes = {
    Voters: Math.max(hibernation.replicas, endOfData(view, 'Voters')),
    Readers: Math.max(hibernation.readReplicas, endOfData(view, 'Readers')),
  };
  const scaled = scaleBoth(view, sizes, 'the hibernated members must start first');
  if (scaled !== null) return scaled;
  // Wait for a quorum only after bootstrap. Before that, there is no Raft configuration to read.
  if (configuration === null && status.hasFormed === true) {
    return note('waiting for a quorum of the members on the existing volumes', SOON_MS);
  }
  const message = 'The cluster has resumed from hibernation';
  return record({ hibernation: undefined }, 'Normal', 'Woken', message, cluster.metadata.name);
}

export function scaleBoth(view: ClusterView, sizes: Readonly<Record<SetName, number>>, reason: string): Outcome | null {
  return (
    scaleSet(view, 'Voters', { replicas: sizes.Voters }, reason) ??
    scaleSet(view, 'Readers', { replicas: sizes.Readers }, reason)
  );
}
