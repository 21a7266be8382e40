/**
 * Performs a recorded replacement: removes the old member ID from the configuration, deletes its volume, and then
 * deletes its pod. The new pod starts empty and joins like any other member.
 */

import { assess } from '../../gate/replacement.ts';
import { type ClusterView, type ConfiguredView, instanceNamed, ref } from '../../view/cluster-view.ts';
import { removeMember } from '../membership/remove-member.ts';
import { transferLeadership } from '../membership/transfer-leadership.ts';
import { action, note, type Outcome, type Rule, record, SOON_MS, skip } from '../rule.ts';

export const continueReplacement: Rule<ConfiguredView> = (view) => {
  const { configuration, status } = view;
  const { replacing } = status;
  if (replacing === undefined) return skip;
  const { name, incarnation } = replacing;
  // All members that missed an import from etcd have the same empty incarnation.
  const member = configuration.members.find(
    (one) => one.incarnation === incarnation && (incarnation !== '' || one.name === name),
  );
  if (member !== undefined) {
    const instance = instanceNamed(view, name);
    if (instance?.isInService === true) return cancel(view, 'Recovered', `${name} recovered before it was replaced`);
    // An interrupted replacement must not block scaling and other replacements.
    if (instance?.isWanted === true && assess(view, instance, member).kind !== 'Replace')
      return cancel(view, 'ReplacementCanceled', `${name} is not replaced after all: it may recover with its volume`);
    const reason = `member ${member.id} is being replaced`;
    const { leader } = view;
    return removeMember(view, member, reason, leader?.name === name ? transferLeadership(view, leader, reason) : null);
  }
  const message = `${name} is now empty and joins as a new member`;
  return wipe(view, name, incarnation) ?? record({ replacing: undefined }, 'Normal', 'Replaced', message, name);
};

/** Deletes the volume that holds this incarnation (data directory ID), and its pod. Returns null once both are gone. */
function wipe(view: ConfiguredView, name: string, incarnation: string): Outcome | null {
  const { status, cluster } = view;
  const { volume = null, pod = null, status: reported = null } = instanceNamed(view, name) ?? {};
  if (volume === null || volume.incarnation !== incarnation || volume.isReleased) return null;
  if (!volume.isTerminating) {
    if (volume.ownerUid !== cluster.metadata.uid || status.clusterID === undefined) return null;
    // Keep the volume if its member reports another incarnation. The volume then holds new data, and the operator has
    // not been able to update the annotation.
    if (reported !== null && reported.incarnation !== '' && reported.incarnation !== incarnation) return null;
    return action(
      { kind: 'DeleteVolume', volume: ref(volume), incarnation, clusterId: status.clusterID },
      volume.name,
      `its member is no longer in the configuration`,
    );
  }
  if (pod !== null && pod.deletionDueMs === null) {
    return action({ kind: 'DeletePod', pod: ref(pod) }, pod.name, 'the pod needs a new volume');
  }
  return note(
    `volume ${volume.name} is being deleted (if this persists, check its finalizers and those of its pod)`,
    SOON_MS,
  );
}

/** A replacement that has removed no member does not count toward `maxReplacementsPerHour`. */
function cancel({ status }: ClusterView, reason: string, message: string): Outcome {
  const { name, since } = status.replacing!;
  const others = (status.replacements ?? []).filter((one) => one.name !== name || one.at !== since);
  const replacements = others.length === 0 ? undefined : others;
  return record({ replacing: undefined, replacements }, 'Normal', reason, message, name);
}
