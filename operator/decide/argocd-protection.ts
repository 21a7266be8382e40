/**
 * Shields volumes with data from Argo CD, which would delete them once their StatefulSet is gone. These are volumes
 * that an older version of the operator has marked, or whose annotations somebody has taken away; all others are
 * shielded as they are marked.
 */
import type { VolumeView } from '../observe/types.ts';
import { type ClusterView, ref } from './cluster-view.ts';
import { action, type Outcome, skip } from './rule.ts';

export function shieldVolumes(view: ClusterView): Outcome {
  const volumes = unshieldedVolumes(view);
  if (volumes.length === 0) return skip;
  const names = volumes.map(({ name }) => name).join(', ');
  return action({ kind: 'ShieldVolumes', volumes: volumes.map(ref) }, names, 'Argo CD could prune the volumes');
}

export function unshieldedVolumes({ instances }: ClusterView): readonly VolumeView[] {
  return instances.flatMap(({ volume }) =>
    volume !== null && volume.incarnation !== null && !volume.hasArgoCdProtection && !volume.isTerminating
      ? [volume]
      : [],
  );
}
