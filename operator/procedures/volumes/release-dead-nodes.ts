/**
 * Frees the ordinal of a pod that has no member and is on a dead node, which would keep the pod and its claim forever.
 * The claim is deleted first, so that no other pod can mount a disk that the old process may still use.
 */

import { deadNodeBlocker, mayForceDelete } from '../../gate/dead-node.ts';
import { findHomeNode } from '../../observe/types.ts';
import { type ConfiguredView, type Instance, ref } from '../../view/cluster-view.ts';
import { diagnose } from '../../view/diagnosis.ts';
import { action, consequence, firstOf, type Outcome, type Rule, skip } from '../rule.ts';
import { planDisposal } from './scale-down-volumes.ts';

export const releaseDeadNodes: Rule<ConfiguredView> = (view) =>
  view.spec.healing.deadNodeAfterSeconds === undefined
    ? skip
    : firstOf(view.instances.map((instance) => release(view, instance)));

function release(view: ConfiguredView, instance: Instance): Outcome {
  const { pod, member, reported } = instance;
  if (pod === null || pod.awaitsFinalizer) return skip;
  if (mayForceDelete(view, instance))
    return action(
      { kind: 'DeletePod', pod: ref(pod), isForced: true },
      pod.name,
      'its node is dead, so it gets no grace period',
    );
  if (member === null && reported === null && diagnose(view, instance).replacement === 'OnDeadNode')
    return deleteClaim(view, instance);
  const isNodeUnknown = pod.node?.isReady === true && pod.node.readySinceMs === undefined;
  return isNodeUnknown && !pod.isReady
    ? consequence('spec.healing.deadNodeAfterSeconds has no effect: the operator may not read nodes (rbac.nodes)')
    : skip;
}

/** Deletes a claim that never held a member's data, or that a scale-down would delete once the pod is gone. */
function deleteClaim(view: ConfiguredView, instance: Instance): Outcome {
  const node = findHomeNode(instance);
  if (node === null || view.spec.healing.mode === 'Disabled') return skip;
  const outcome = instance.isWanted ? deleteEmptyClaim(view, instance) : planDisposal(view, instance);
  if (outcome.kind !== 'Action' || outcome.action.kind === 'ReleaseVolume') return skip;
  const blocker = deadNodeBlocker(view, instance);
  return blocker === null ? outcome : consequence(`node ${node.name} of ${instance.name} is not ready; ${blocker}`);
}

function deleteEmptyClaim({ spec, cluster, configuration }: ConfiguredView, { volume }: Instance): Outcome {
  if (volume === null || volume.isTerminating || volume.clusterId !== null) return skip;
  const { incarnation } = volume;
  // Only a marked claim is known to be empty. An unmarked one may have lost its annotations.
  if (incarnation === null && spec.storage.scaleDownPolicy !== 'Delete') return skip;
  return action(
    incarnation === null
      ? { kind: 'DisposeVolume', volume: ref(volume), ownerUid: cluster.metadata.uid }
      : { kind: 'DeleteVolume', volume: ref(volume), incarnation, clusterId: configuration.cluster_id },
    volume.name,
    'its pod is on a dead node, and has no member',
  );
}
