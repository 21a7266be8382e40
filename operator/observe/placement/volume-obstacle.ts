/** Checks that a restore may delete the members' StatefulSets and claims, and that new claims would get volumes. */
import { podName, setName, volumeName } from '../../api/names.ts';
import { isReplacingCluster } from '../../api/phase.ts';
import { quantityValue } from '../../api/quantity.ts';
import { persistentVolumeClaimKind, statefulSetKind } from '../../kube/kinds.ts';
import type { Source } from '../source.ts';
import type { Observed } from '../types.ts';
import type { CheckDeletion } from './dead-nodes.ts';
import { findDefaultClass, hasProvisioner, listBindableVolumes } from './spare-volumes.ts';

/** @param checkDeletion absent outside the operator, where the permissions differ */
export async function findVolumeObstacle(
  { cluster, sets, instances }: Pick<Observed, 'cluster' | 'sets' | 'instances'>,
  source: Pick<Source, 'persistentVolumes' | 'storageClasses'>,
  checkDeletion: CheckDeletion | undefined,
): Promise<string | undefined> {
  const { namespace, name } = cluster.metadata;
  const doomed = [
    ...(['Voters', 'Readers'] as const).flatMap((set) =>
      sets[set] === null ? [] : [[statefulSetKind, setName(name, set)] as const],
    ),
    ...instances.flatMap(({ volume }) =>
      volume === null || volume.isReleased ? [] : [[persistentVolumeClaimKind, volume.name] as const],
    ),
  ];
  // A dry run also fails if the API server is briefly unavailable, which must not end a restore that has started.
  for (const [kind, object] of isReplacingCluster(cluster.status) ? [] : doomed) {
    const refusal = (await checkDeletion?.(kind, { namespace, name: object })) ?? null;
    if (refusal !== null) return `the operator cannot delete ${kind.kind} ${object}: ${refusal}`;
  }
  return findMissingVolumes(cluster, source);
}

async function findMissingVolumes(
  { metadata: { namespace, name }, spec }: Observed['cluster'],
  source: Pick<Source, 'persistentVolumes' | 'storageClasses'>,
): Promise<string | undefined> {
  const [classes, volumes] = await Promise.all([source.storageClasses(), source.persistentVolumes()]);
  if (classes === 'NotKnown') return undefined;
  const className = spec.storage.storageClassName ?? findDefaultClass(classes);
  const storageClass = classes.find(({ metadata }) => metadata.name === className);
  if (storageClass !== undefined && hasProvisioner(storageClass, volumes)) return undefined;
  const request = { namespace, className, requestedBytes: quantityValue(spec.storage.size)! };
  const claims = Array.from({ length: spec.replicas }, (_, ordinal) => volumeName(podName(name, 'Voters', ordinal)));
  const available = new Set(claims.flatMap((claim) => listBindableVolumes({ ...request, name: claim }, volumes)));
  if (available.size >= spec.replicas) return undefined;
  return (
    `no provisioner serves StorageClass "${className}", and it has ${available.size} of the ${spec.replicas} Available ` +
    `PersistentVolumes of ${spec.storage.size} that the new members need: create them, or correct spec.storage.storageClassName`
  );
}
