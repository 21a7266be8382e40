/**
 * Derives the instances of one RaftCluster from its pods, volumes and StatefulSets. An instance is one StatefulSet
 * ordinal with its pod and volume. Pure.
 */
import {
  type AddressedCluster,
  peerService,
  podHost,
  podName,
  ports,
  type SetName,
  setName,
  volumeName,
} from '../../api/names.ts';
import type { ObservedInstance, PodView, SetView, VolumeView } from '../types.ts';

export type Views = {
  readonly sets: Readonly<Record<SetName, SetView | null>>;
  /** Keyed by pod name. `volumes` is keyed by claim name. */
  readonly pods: ReadonlyMap<string, PodView>;
  readonly volumes: ReadonlyMap<string, VolumeView>;
};

/** An instance whose member has not been queried yet. */
export type UnqueriedInstance = Omit<ObservedInstance, 'report'>;

export function listInstances(cluster: AddressedCluster, { sets, pods, volumes }: Views): readonly UnqueriedInstance[] {
  return (['Voters', 'Readers'] as const).flatMap((set) => {
    const prefix = `${setName(cluster.metadata.name, set)}-`;
    const { replicas = 0, start = 0 } = sets[set] ?? {};
    const ordinals = new Set(Array.from({ length: replicas }, (_, index) => start + index));
    for (const name of [...pods.keys(), ...[...volumes.keys()].map(podOfVolume)]) {
      const ordinal = ordinalAfter(prefix, name);
      if (ordinal !== null) ordinals.add(ordinal);
    }
    return [...ordinals]
      .sort((a, b) => a - b)
      .map((ordinal) => {
        const name = podName(cluster.metadata.name, set, ordinal);
        return {
          set,
          ordinal,
          name,
          peerAddress: `${podHost(peerService(cluster), cluster.metadata.namespace, name)}:${ports.peer}`,
          pod: pods.get(name) ?? null,
          volume: volumes.get(volumeName(name)) ?? null,
        };
      });
  });
}

function podOfVolume(volume: string): string {
  const prefix = volumeName('');
  return volume.startsWith(prefix) ? volume.slice(prefix.length) : '';
}

/** Only digits may follow the prefix, because `NAME-read-0` is not a voter of `NAME`. */
function ordinalAfter(prefix: string, name: string): number | null {
  const rest = name.startsWith(prefix) ? name.slice(prefix.length) : '';
  return /^(?:0|[1-9]\d{0,3})$/.test(rest) ? Number(rest) : null;
}
