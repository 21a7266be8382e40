/** Checks what a pod needs to leave a dead node: a place for its successor, and the permission to delete its claim. */
import { stableMessage } from '../../api/stable-message.ts';
import { isKubeError } from '../../kube/errors.ts';
import { persistentVolumeClaimKind } from '../../kube/kinds.ts';
import type { Kind, KubeApi, KubeObject, ObjectName } from '../../kube/types.ts';
import type { Source } from '../source.ts';
import { findHomeNode, type Observed } from '../types.ts';
import { findSuccessorNeed, hasMovableDisk } from './successor.ts';

/** Returns the API server's objection to deleting an object; null if it has none. */
export type CheckDeletion = (kind: Kind<KubeObject>, name: ObjectName) => Promise<string | null>;

export async function dryRunDeletion(
  api: Pick<KubeApi, 'delete'>,
  kind: Kind<KubeObject>,
  name: ObjectName,
): Promise<string | null> {
  try {
    await api.delete(kind, name, { isDryRun: true });
    return null;
  } catch (error) {
    if (isKubeError(error)) return stableMessage(error);
    throw error;
  }
}

export async function observeDeadNodes(
  { cluster, sets, instances, nowMs }: Pick<Observed, 'cluster' | 'sets' | 'instances' | 'nowMs'>,
  source: Pick<Source, 'nodes' | 'persistentVolumes' | 'storageClasses' | 'clusters'>,
  checkDeletion: CheckDeletion | undefined,
): Promise<Pick<Observed, 'successors' | 'claimDeletions'>> {
  const { spec, metadata } = cluster;
  const affected = instances.filter((instance) => findHomeNode(instance)?.isReady === false);
  if (spec.healing.deadNodeAfterSeconds === undefined || affected.length === 0) return {};
  const [nodes, volumes, classes, clusters] = await Promise.all([
    source.nodes(),
    source.persistentVolumes(),
    source.storageClasses(),
    source.clusters(),
  ]);
  const inventory = { cluster, sets, instances, nodes, volumes, classes, clusters };
  const successors = affected.map((instance) => ({
    name: instance.name,
    lacks: findSuccessorNeed(instance, inventory),
    isMovable: hasMovableDisk(instance, inventory),
  }));
  if (checkDeletion === undefined) return { successors };
  const deadBeforeMs = nowMs - spec.healing.deadNodeAfterSeconds * 1000;
  const checks = affected
    .filter(
      (instance) =>
        (findHomeNode(instance)?.unreadySinceMs ?? nowMs) <= deadBeforeMs && instance.report?.kind !== 'Responded',
    )
    .flatMap(({ volume }) => (volume?.ownerUid === metadata.uid && !volume.isTerminating ? volume.name : []))
    .map(async (name) => ({
      name,
      refusal: await checkDeletion(persistentVolumeClaimKind, { namespace: metadata.namespace, name }),
    }));
  return { successors, claimDeletions: await Promise.all(checks) };
}
