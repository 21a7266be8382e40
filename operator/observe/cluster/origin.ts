/** Recognizes a RaftCluster that a tool such as Velero has recreated, with a new UID and without its status. */

import { adminTokenSecret, annotations, caSecret, podName, tlsSecret, volumeName } from '../../api/names.ts';
import { phaseOf } from '../../api/phase.ts';
import type { RaftCluster } from '../../api/types.ts';
import type { Source } from '../source.ts';
import type { Origin, VolumeView } from '../types.ts';

/** The value of `annotations.bootstrapped`. */
export function bootstrappedMark({ namespace, name, uid }: RaftCluster['metadata']): string {
  return `${namespace}/${name}/${uid}`;
}

export async function originOf(
  { metadata, spec, status }: RaftCluster,
  volumes: ReadonlyMap<string, VolumeView>,
  source: Source,
): Promise<Origin> {
  const { namespace, name } = metadata;
  const mark = metadata.annotations?.[annotations.bootstrapped] ?? '';
  if (mark === bootstrappedMark(metadata)) return { kind: 'Marked' };
  // A manifest that was copied to another name or namespace describes a new cluster.
  const isRestored = mark.startsWith(`${namespace}/${name}/`);
  if (!isRestored || phaseOf(status) !== 'New') return { kind: 'Unmarked' };
  // A RaftCluster that was recreated from its exported manifest finds its original claims, and nothing else will arrive.
  const voters = Array.from({ length: spec.replicas }, (_, ordinal) => volumeName(podName(name, 'Voters', ordinal)));
  const isRetained = (claim: string): boolean =>
    volumes.get(claim)?.isOriginal === true && !volumes.get(claim)?.isTerminating;
  if (voters.length > 0 && voters.every(isRetained)) return { kind: 'Unmarked' };
  const uses = (['peer', 'client'] as const).filter((use) => spec.tls[use].mode === 'OperatorManaged');
  const secrets = [adminTokenSecret(name), ...uses.flatMap((use) => [caSecret(name, use), tlsSecret(name, use)])];
  const found = await Promise.all(secrets.map((secret) => source.secret({ namespace, name: secret })));
  return { kind: 'Restored', missingSecrets: secrets.filter((_, index) => found[index] === 'Absent') };
}
