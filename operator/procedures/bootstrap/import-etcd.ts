/**
 * Implements `spec.bootstrap.etcd`. The members import the data and bootstrap the cluster among themselves, and `adopt`
 * records its ID. The operator only starts their pods: it sends no bootstrap record, and changes no volume until then.
 */
import { importingPods, importSource, isImportPending } from '../../api/etcd-import.ts';
import { volumeName } from '../../api/names.ts';
import { type ClusterView, instanceNamed, instancesOf, quorumOf, ref } from '../../view/cluster-view.ts';
import { importState } from '../../view/import-state.ts';
import { action, type Outcome, type Rule, SOON_MS, skip, wait } from '../rule.ts';

/** Creates nothing while etcd may still run, so that users can apply the RaftCluster first to check it. */
export const awaitEtcdVolumes: Rule = (view) => {
  if (!isImportPending(view.cluster) || view.sets.Voters !== null) return skip;
  const blockers = [...volumeBlockers(view), ...(view.observed.importBlockers ?? [])];
  if (blockers.length === 0) return skip;
  return wait("waiting to take over etcd's volumes", blockers, { mayApply: false, mayTakeAnyTime: true });
};

function volumeBlockers(view: ClusterView): readonly string[] {
  const claims = importingPods(view.cluster).map(({ name }) => ({
    name: volumeName(name),
    volume: instanceNamed(view, name)?.volume ?? null,
  }));
  const deleted = claims.filter(({ volume }) => volume?.isTerminating);
  if (deleted.length > 0) {
    return deleted.map(
      ({ name }) =>
        `volume ${name} is being deleted: to keep its data, set the reclaim policy of its PersistentVolume to Retain`,
    );
  }
  const found = claims.filter(({ volume }) => volume?.phase === 'Bound').length;
  if (found >= quorumOf(claims.length)) return [];
  const pattern = volumeName(`${view.cluster.metadata.name}-N`);
  return [
    `only ${found} of ${claims.length} claims named ${pattern} are bound, and the import needs a majority: give the ` +
      "RaftCluster the name and the replicas of etcd's StatefulSet",
  ];
}

export function awaitImport(view: ClusterView): Outcome {
  const source = importSource(view.cluster);
  const members = instancesOf(view, 'Voters').filter(({ isWanted }) => isWanted);
  // The template hash omits the import settings, so no other rule applies a correction.
  const stale = members.find(({ pod }) => pod?.deletionDueMs === null && pod.snapshot !== source)?.pod;
  if (stale != null && view.sets.Voters?.snapshot === source && view.sets.Voters.isObserved) {
    return action({ kind: 'DeletePod', pod: ref(stale) }, stale.name, 'the settings of the import have changed');
  }
  return wait("waiting for the members to import etcd's data", members.map(importState), { requeueAfterMs: SOON_MS });
}
