/**
 * Handles pods that Kubernetes leaves stuck: on an unresponsive node, without a claim, away from their disk, without
 * their snapshot, or with a broken injected agent.
 *
 * The operator never force-deletes a member's pod, because a node that is only unresponsive, or
 * tainted by mistake, may still be running it. The Kubernetes pod garbage collector force-deletes the pod in two cases:
 * - The Node has been missing for a while.
 * - The Node is both not ready and tainted out-of-service.
 */

import { type ClusterView, type Instance, ref } from '../../view/cluster-view.ts';
import { diagnose, isKnownToRun } from '../../view/diagnosis.ts';
import { isSetInSync } from '../../view/held-template.ts';
import { isHeldByInitialSpread } from '../../view/initial-spread.ts';
import { fileRestoreBlocker, nodeFencingAdvice } from '../../view/pod-diagnosis.ts';
import { runsProvenTemplate } from '../../view/proven-template.ts';
import { isAttempting, readRollout } from '../../view/rollout-state.ts';
import { action, firstOf, note, type Outcome, type Rule, skip } from '../rule.ts';

/**
 * How long a pod must exist before its claim counts as missing. A claim is created before its pod, but the list of
 * claims may be older than the list of pods.
 */
const CLAIM_SEEN_MS = 5_000;
/** Limits the rate of deletions if new pods are kept from the disk's node too. */
const MISPLACED_POD_AGE_MS = 60_000;

export const stuckPods: Rule = (view) => firstOf(view.instances.map((instance) => freePod(view, instance)));

function freePod(view: ClusterView, instance: Instance): Outcome {
  const { nowMs } = view;
  const { pod, volume } = instance;
  if (pod === null) return skip;
  if (pod.node === null && volume === null && pod.deletionDueMs === null && nowMs - pod.createdMs > CLAIM_SEEN_MS) {
    // A StatefulSet creates a claim along with the pod. For an existing pod, it recreates a missing claim only at
    // the next scheduling attempt, minutes later. Deleting the pod avoids that delay.
    return action(
      { kind: 'DeletePod', pod: ref(pod) },
      pod.name,
      'its volume no longer exists, and a new pod gets a new volume',
    );
  }
  if (diagnose(view, instance).cause === 'PodMisplaced' && nowMs - pod.createdMs >= MISPLACED_POD_AGE_MS)
    return action({ kind: 'DeletePod', pod: ref(pod) }, pod.name, 'its disk is local to another node');
  const isHeld = isHeldByInitialSpread(view, instance) && fileRestoreBlocker(view, instance) === null;
  if (isHeld && nowMs - pod.createdMs >= MISPLACED_POD_AGE_MS)
    return action({ kind: 'DeletePod', pod: ref(pod) }, pod.name, 'the initial spread keeps it away from its volume');
  if (hasStaleRuntimeError(view, instance) && mayRecreateUnchanged(view, instance))
    return action({ kind: 'DeletePod', pod: ref(pod) }, pod.name, 'Node.js cannot start in it, and may in a new pod');
  if (fetchesObsoleteSnapshot(view, instance))
    return action({ kind: 'DeletePod', pod: ref(pod) }, pod.name, 'it cannot fetch a snapshot that it no longer needs');
  if (pod.node === null || pod.node.isReady) return skip;
  if (pod.deletionDueMs === null) {
    // The garbage collector removes only terminating pods. A pod that tolerates the out-of-service taint never
    // starts terminating, so the operator deletes it.
    if (!pod.node.isOutOfService) return skip;
    return action({ kind: 'DeletePod', pod: ref(pod) }, pod.name, `its node ${pod.node.name} is out of service`);
  }
  if (nowMs < pod.deletionDueMs) return skip;
  return note(`cannot confirm that pod ${pod.name} has stopped: ${nodeFencingAdvice(pod.node, volume)}`);
}

/** After the bootstrap, the snapshot's source is gone. An initial member's pod that has lost its file can never start. */
function fetchesObsoleteSnapshot(view: ClusterView, instance: Instance): boolean {
  const { pod, set } = instance;
  if (pod?.fetchError === undefined || pod.deletionDueMs !== null || instance.reported !== null) return false;
  const live = view.sets[set];
  if (view.status.hasFormed !== true || live?.snapshot !== null || !live.isObserved) return false;
  return fileRestoreBlocker(view, instance) === null;
}

/**
 * Whether Node.js cannot start in a pod that is older than the healing timer. A pod keeps the files and variables that
 * were injected at its creation, so only a new one benefits from a fixed injector.
 */
function hasStaleRuntimeError({ spec, nowMs }: ClusterView, instance: Instance): boolean {
  const { pod } = instance;
  if (pod?.runtimeFailedMs === undefined || pod.exitMessage === undefined) return false;
  // The pod's status can lag behind a container that has started.
  if (pod.isReady || instance.isOpening || isKnownToRun(instance) || pod.node?.isReady !== true) return false;
  return pod.deletionDueMs === null && nowMs - pod.createdMs >= spec.healing.notReadyAfterSeconds * 1000;
}

/** Whether a new pod would get the same volume and the same proven template, and would disturb no rollout or restore. */
function mayRecreateUnchanged(view: ClusterView, instance: Instance): boolean {
  const { pod, volume, set } = instance;
  if (view.spec.healing.mode === 'Disabled' || isAttempting(readRollout(view))) return false;
  if (volume?.isTerminating !== false || fileRestoreBlocker(view, instance) !== null) return false;
  const keepsTemplate = isSetInSync(view, set) && view.sets[set]?.templateHash === pod?.templateHash;
  return keepsTemplate && runsProvenTemplate(view, instance);
}
