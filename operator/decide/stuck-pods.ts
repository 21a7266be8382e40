/**
 * Deals with pods that Kubernetes leaves as they are: on nodes that do not answer, or without the claim that they wait for. The operator never removes one by force: Kubernetes' pod garbage
 * collector does that, once the Node has been missing for a while, or is both not ready and tainted out-of-service. A
 * node that is merely silent, or tainted by mistake, may still run its pods.
 */
import type { NodeView } from '../observe/types.ts';
import { ref } from './cluster-view.ts';
import { action, firstOf, note, type Rule, skip } from './rule.ts';

/** A claim is made before its pod, but a list of claims may have been read before one of pods. */
const CLAIM_SEEN_MS = 5_000;

export const stuckPods: Rule = ({ instances, nowMs }) =>
  firstOf(
    instances.map(({ pod, volume }) => {
      if (pod === null) return skip;
      if (pod.node === null && volume === null && pod.deletionDueMs === null && nowMs - pod.createdMs > CLAIM_SEEN_MS) {
        // A StatefulSet makes the claim with the pod. For one that is there it does so when the scheduler next tries, after minutes.
        return action(
          { kind: 'DeletePod', pod: ref(pod) },
          pod.name,
          'its volume no longer exists, and a new pod gets a new volume',
        );
      }
      if (pod.node === null || pod.node.isReady) return skip;
      if (pod.deletionDueMs === null) {
        // The garbage collector takes only pods that were told to stop, and one that tolerates the taint never was.
        if (!pod.node.isOutOfService) return skip;
        return action({ kind: 'DeletePod', pod: ref(pod) }, pod.name, `its node ${pod.node.name} is out of service`);
      }
      if (nowMs < pod.deletionDueMs) return skip;
      return note(`cannot confirm that pod ${pod.name} has stopped: ${nodeFencingAdvice(pod.node)}`);
    }),
  );

/** Tells what to do about a node that is not ready, so that it is certain that nothing runs there. */
export function nodeFencingAdvice({ name, exists, isOutOfService }: NodeView): string {
  return exists && !isOutOfService
    ? `bring node ${name} back, taint it with node.kubernetes.io/out-of-service, or delete it`
    : `Kubernetes will remove the pod soon because node ${name} is gone`;
}
