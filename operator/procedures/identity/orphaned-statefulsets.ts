/**
 * Handles the StatefulSets of a deleted RaftCluster of the same name. Orphaned StatefulSets (`kubectl delete
 * --cascade=orphan`) are adopted without a restart.
 *
 * Any other old StatefulSet and its pods must be gone before a new one is created. If an old pod still held a name, the
 * StatefulSet controller would not be notified when the name became free, and would create the new pod only minutes
 * later.
 */
import { type SetName, setName } from '../../api/names.ts';
import type { SetView } from '../../observe/types.ts';
import { type ClusterView, instancesOf, setNames } from '../../view/cluster-view.ts';
import { firstOf, type Outcome, type Rule, record, SOON_MS, skip, wait } from '../rule.ts';

/** A pod that is this far past its deletion deadline is assumed to be on a dead node, and is not waited for. */
const OVERDUE_MS = 30_000;

export const orphanedStatefulSets: Rule = (view) =>
  firstOf(
    setNames.map((set) => {
      const live = view.sets[set];
      return live === null ? podsOfFormer(view, set) : formerSet(view, set, live);
    }),
  );

function podsOfFormer(view: ClusterView, set: SetName): Outcome {
  const former = instancesOf(view, set).find(
    ({ pod }) =>
      pod !== null &&
      pod.setUid !== null &&
      (pod.deletionDueMs === null || view.nowMs < pod.deletionDueMs + OVERDUE_MS),
  );
  if (former === undefined) return adoptPods(view, set);
  const reason = `pod ${former.name} of a deleted StatefulSet is still terminating`;
  return wait(reason, [], { mayApply: false, requeueAfterMs: SOON_MS });
}

/** Like `adoptSet`, for pods that were restored before their StatefulSet. */
function adoptPods(view: ClusterView, set: SetName): Outcome {
  const { name, uid } = view.cluster.metadata;
  const orphan = instancesOf(view, set).find(({ pod }) => pod?.setUid === null);
  const madeForUid = orphan?.pod?.madeForUid ?? orphan?.volume?.ownerUid ?? uid;
  if (madeForUid === uid || view.status.adoptedUID !== undefined || view.status.hasFormed === true) return skip;
  const message = 'Adopting the pods of an earlier RaftCluster without a restart';
  return record({ adoptedUID: madeForUid }, 'Normal', 'Adopted', message, name);
}

function formerSet(view: ClusterView, set: SetName, live: SetView): Outcome {
  const { name, uid } = view.cluster.metadata;
  const object = `StatefulSet ${setName(name, set)}`;
  if (live.isTerminating) return wait(`${object} is being deleted`, [], { mayApply: false });
  if (live.ownerUid === uid) return skip;
  if (live.ownerUid === null) return adoptSet(view, object, live);
  const blocker =
    `${object} is owned by another object: delete it if it is not garbage collected soon; if it belongs to ` +
    'another application, give the RaftCluster another name instead';
  return wait(`${object} does not belong to this RaftCluster`, [blocker], { mayApply: false });
}

/**
 * Records the UID of the StatefulSet's previous owner before adopting it. The pod template contains a key derived from
 * that UID, so a different UID would restart the pods.
 */
function adoptSet({ cluster, status }: ClusterView, object: string, { madeForUid }: SetView): Outcome {
  const { name, uid, deletionTimestamp } = cluster.metadata;
  if (deletionTimestamp !== undefined) {
    const next =
      'to keep it, set spec.deletionProtection to false, then apply the RaftCluster again: the new one adopts ' +
      `${object} without a restart`;
    return wait(`${object} was orphaned when the RaftCluster was deleted`, [next], { mayApply: false });
  }
  if (madeForUid === null || madeForUid === uid || status.adoptedUID !== undefined) return skip;
  const message = `Adopting ${object}, orphaned by a deleted RaftCluster, without a restart`;
  return record({ adoptedUID: madeForUid }, 'Normal', 'Adopted', message, name);
}
