/** The reasons in the status. Unlike a cause, a reason quotes the word of Kubernetes or the member, and permits nothing. */
import type { PodView } from '../observe/types.ts';
import type { Instance } from './cluster-view.ts';

/** `status.members[].reason` */
export function notReadyReason(instance: Instance): string {
  const { pod } = instance;
  return pod === null ? 'PodMissing' : (quoteDisruption(pod) ?? quoteStart(pod) ?? quoteMember(instance));
}

/** `status.failedTemplate.reason` */
export function templateFailureReason({ pod, status }: Instance): string {
  return pod === null ? 'PodRefused' : (quoteStart(pod) ?? status?.reason ?? 'NotReady');
}

function quoteDisruption({ deletionDueMs, node }: PodView): string | null {
  if (deletionDueMs !== null) return 'Terminating';
  if (node === null || node.isReady) return null;
  return node.exists ? 'NodeNotReady' : 'NodeGone';
}

function quoteStart({ unschedulable, waitingReason, phase }: PodView): string | null {
  if (unschedulable !== null) return 'Unschedulable';
  return waitingReason ?? (phase === 'Running' ? null : `Pod${phase}`);
}

function quoteMember({ reported, differs }: Instance): string {
  if (reported === null) return 'Unreachable';
  if (reported.state !== 'Member') return reported.reason ?? reported.state;
  return differs ? 'DataDiffers' : 'NotReady';
}
