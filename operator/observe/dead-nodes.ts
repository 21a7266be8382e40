/** Checks what a pod needs to leave a dead node: another node, and the permission to delete its claim. */
import { stableMessage } from '../api/stable-message.ts';
import { isKubeError } from '../kube/errors.ts';
import { persistentVolumeClaimKind } from '../kube/kinds.ts';
import type { KubeApi, ObjectName } from '../kube/types.ts';
import type { Source } from './source.ts';
import { findRelocatable } from './spare-nodes.ts';
import type { Observed } from './types.ts';

/** Returns the API server's objection to deleting a claim; null if it has none. */
export type CheckClaimDeletion = (claim: ObjectName) => Promise<string | null>;

export async function dryRunClaimDeletion(api: Pick<KubeApi, 'delete'>, claim: ObjectName): Promise<string | null> {
  try {
    await api.delete(persistentVolumeClaimKind, claim, { isDryRun: true });
    return null;
  } catch (error) {
    if (isKubeError(error)) return stableMessage(error);
    throw error;
  }
}

export async function observeDeadNodes(
  { cluster, slots, nowMs }: Pick<Observed, 'cluster' | 'slots' | 'nowMs'>,
  source: Pick<Source, 'nodes'>,
  checkDeletion: CheckClaimDeletion | undefined,
): Promise<Pick<Observed, 'relocatable' | 'claimDeletions'>> {
  const { spec, metadata } = cluster;
  if (spec.healing.deadNodeAfterSeconds === undefined) return {};
  const relocatable = findRelocatable(cluster, slots, await source.nodes());
  if (checkDeletion === undefined) return { relocatable };
  const deadBeforeMs = nowMs - spec.healing.deadNodeAfterSeconds * 1000;
  const checks = slots
    .filter(({ pod, report }) => (pod?.node?.unreadySinceMs ?? nowMs) <= deadBeforeMs && report?.kind !== 'Answered')
    .flatMap(({ volume }) => (volume?.ownerUid === metadata.uid && !volume.isTerminating ? volume.name : []))
    .map(async (name) => ({ name, refusal: await checkDeletion({ namespace: metadata.namespace, name }) }));
  return { relocatable, claimDeletions: await Promise.all(checks) };
}
