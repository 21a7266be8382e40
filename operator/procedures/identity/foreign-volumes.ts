/**
 * Keeps members off another application's volumes. A StatefulSet mounts any claim with the right name, and etcd's
 * charts name their claims as the operator does.
 */

import { labels, type SetName } from '../../api/names.ts';
import { phaseOf } from '../../api/phase.ts';
import type { VolumeView } from '../../observe/types.ts';
import { type ClusterView, type Instance, instancesOf, isForeign } from '../../view/cluster-view.ts';
import { type Rule, skip, wait } from '../rule.ts';

/** Blocks the bootstrap. A running cluster is still managed, but does not scale out onto such a volume. */
export const foreignVolumes: Rule = (view) => {
  const problems = foreignVolumeProblems(view);
  if (problems.length === 0 || phaseOf(view.status) !== 'New') return skip;
  return wait("another application's volumes have the names of the members' volumes", problems, { mayApply: false });
};

export function foreignVolumeProblems(view: ClusterView): readonly string[] {
  const size = { Voters: view.spec.replicas, Readers: view.spec.readReplicas };
  return view.instances
    .filter((instance) => isOffLimits(view, instance) && instance.ordinal < size[instance.set])
    .map(({ volume }) => foreignVolumeProblem(view, volume!));
}

/** `spec.bootstrap.etcd` permits the use of the voters' volumes, except those that turn out to belong to no member. */
function isOffLimits({ spec, configuration }: ClusterView, { set, volume, member }: Instance): boolean {
  const isImported =
    spec.bootstrap?.etcd !== undefined && set === 'Voters' && (configuration === null || member !== null);
  return isForeign(volume) && !isImported;
}

export function foreignVolumeProblem({ cluster }: ClusterView, { name, otherApplication }: VolumeView): string {
  const advice =
    cluster.status.hasFormed === true
      ? 'delete the claim if you no longer need its data'
      : "set spec.bootstrap.etcd to import etcd's data, or use another name for the RaftCluster";
  return (
    `volume ${name} belongs to the application "${otherApplication}": ${advice}; or, to let the operator use and ` +
    `delete the volume, label its claim ${labels.cluster}=${cluster.metadata.name}`
  );
}

/** The target size of a StatefulSet, reduced so that no pod mounts a foreign volume. */
export function usableSize(view: ClusterView, set: SetName): number {
  const foreign = instancesOf(view, set).filter((instance) => isOffLimits(view, instance));
  return Math.min(view.target[set], ...foreign.map(({ ordinal }) => ordinal));
}
