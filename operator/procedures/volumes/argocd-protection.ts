/**
 * Protects data volumes from Argo CD, which would delete them once their StatefulSet is gone. A volume normally gets
 * the protective annotations together with its identity annotations (`markVolumes`). This rule covers volumes that an
 * older operator annotated, and volumes whose protective annotations were removed.
 */
import type { VolumeView } from '../../observe/types.ts';
import { type ClusterView, ref } from '../../view/cluster-view.ts';
import { action, type Outcome, skip } from '../rule.ts';

export function protectFromPruning(view: ClusterView): Outcome {
  const volumes = prunableVolumes(view);
  if (volumes.length === 0) return skip;
  const names = volumes.map(({ name }) => name).join(', ');
  return action({ kind: 'ShieldVolumes', volumes: volumes.map(ref) }, names, 'Argo CD could prune the volumes');
}

export function prunableVolumes({ instances }: ClusterView): readonly VolumeView[] {
  return instances.flatMap(({ volume }) =>
    volume !== null && volume.incarnation !== null && !volume.hasArgoCdProtection && !volume.isTerminating
      ? [volume]
      : [],
  );
}
