/** The situation of a healthy cluster on the class `standard`, led by db-0. Each test changes only what it is about. */
import type { RaftClusterSpecInput, RaftClusterStatus } from '../../../operator/api/types.ts';
import type { PersistentVolume } from '../../../operator/kube/kinds.ts';
import type { Stored } from '../../../operator/kube/types.ts';
import {
  configurationOf,
  instanceOf,
  peerOf,
  podOf,
  reportedStatusOf,
  settledOf,
  volumeOf,
  votersSet,
} from '../../../operator/observe/testing/healthy.ts';
import type { Observed, ObservedInstance, VolumeView } from '../../../operator/observe/types.ts';
import { viewOf } from '../../../operator/view/cluster-view.ts';
import type { ClaimTemplate, Situation } from '../situation.ts';

export const GIB: number = 2 ** 30;

export type Changes = Partial<Omit<Situation, 'view' | 'templates'>> & {
  readonly spec?: RaftClusterSpecInput;
  readonly status?: RaftClusterStatus;
  /** By ordinal. */
  readonly instances?: Readonly<Record<number, Partial<ObservedInstance>>>;
  readonly observed?: Partial<Observed>;
  readonly template?: Partial<ClaimTemplate>;
};

export function situationOf({ spec = {}, status, instances, observed, template, ...rest }: Changes = {}): Situation {
  const { replicas = 3 } = spec;
  const leader = reportedStatusOf(0, { peers: [2, 3, 4, 5].map(peerOf), last_index: 9 });
  const settled = settledOf(
    { replicas, ...spec },
    { observedGeneration: 1, target: { replicas, readReplicas: 0, generation: 1 }, ...status },
    {
      instances: Array.from({ length: replicas }, (_, ordinal) =>
        instanceOf(ordinal, {
          ...claim(ordinal),
          ...(ordinal === 0 && { report: { kind: 'Responded', status: leader } }),
          ...instances?.[ordinal],
        }),
      ),
      sets: { Voters: { ...votersSet, replicas }, Readers: null },
      configuration: configurationOf(replicas),
      ...observed,
    },
  );
  return {
    view: viewOf(settled),
    operator: { kind: 'Acts' },
    templates: [
      { set: 'Voters', setUid: votersSet.uid, className: undefined, requestedBytes: GIB, labels: {}, ...template },
    ],
    storage: {
      kind: 'Present',
      name: spec.storage?.storageClassName ?? 'standard',
      canExpand: true,
      provisioner: 'Present',
      volumes: [],
    },
    ...rest,
  };
}

export function claim(
  ordinal: number,
  change: Partial<VolumeView> = {},
  className = 'standard',
): Partial<ObservedInstance> {
  return { volume: volumeOf(ordinal, { storageClass: { name: className, isMissing: false }, ...change }) };
}

export function down(ordinal: number): Partial<ObservedInstance> {
  return { pod: podOf(ordinal, { isReady: false }), report: null };
}

/** An instance whose old claim is gone, and whose new one gets no volume. */
export function unbound(ordinal: number, className: string): Partial<ObservedInstance> {
  const blank = { uid: 'unbound', phase: 'Pending', isBlank: true, incarnation: null, capacityBytes: null } as const;
  const pod = podOf(ordinal, { isReady: false, phase: 'Pending', node: null });
  return { ...claim(ordinal, blank, className), pod, report: null };
}

/** An Available PersistentVolume of the class `standard`. */
export function spare(storage: string, spec: PersistentVolume['spec'] = {}): Stored<PersistentVolume> {
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name: `spare-${storage}`, uid: 'spare', resourceVersion: '1' },
    spec: { storageClassName: 'standard', accessModes: ['ReadWriteOnce'], capacity: { storage }, ...spec },
    status: { phase: 'Available' },
  };
}
