/** The situation of a healthy cluster on the class `standard`, led by db-0. Each test changes only what it is about. */
import type { RaftClusterSpecInput, RaftClusterStatus } from '../../../operator/api/types.ts';
import type { PersistentVolume } from '../../../operator/kube/kinds.ts';
import type { Stored } from '../../../operator/kube/types.ts';
import {
  configurationOf,
  peerOf,
  podOf,
  reportedStatusOf,
  settledOf,
  slotOf,
  volumeOf,
  votersSet,
} from '../../../operator/observe/testing/healthy.ts';
import type { Observed, Slot, VolumeView } from '../../../operator/observe/types.ts';
import { viewOf } from '../../../operator/view/cluster-view.ts';
import type { ClaimTemplate, Situation } from '../situation.ts';

export const GIB: number = 2 ** 30;

export type Changes = Partial<Omit<Situation, 'view' | 'templates'>> & {
  readonly spec?: RaftClusterSpecInput;
  readonly status?: RaftClusterStatus;
  /** By ordinal. */
  readonly slots?: Readonly<Record<number, Partial<Slot>>>;
  readonly observed?: Partial<Observed>;
  readonly template?: Partial<ClaimTemplate>;
};

export function situationOf({ spec = {}, status, slots, observed, template, ...rest }: Changes = {}): Situation {
  const { replicas = 3 } = spec;
  const leader = reportedStatusOf(0, { peers: [2, 3, 4, 5].map(peerOf), last_index: 9 });
  const settled = settledOf(
    { replicas, ...spec },
    { observedGeneration: 1, target: { replicas, readReplicas: 0, generation: 1 }, ...status },
    {
      slots: Array.from({ length: replicas }, (_, ordinal) =>
        slotOf(ordinal, {
          ...claim(ordinal),
          ...(ordinal === 0 && { report: { kind: 'Answered', status: leader } }),
          ...slots?.[ordinal],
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

export function claim(ordinal: number, change: Partial<VolumeView> = {}, className = 'standard'): Partial<Slot> {
  return { volume: volumeOf(ordinal, { storageClass: { name: className, isMissing: false }, ...change }) };
}

export function down(ordinal: number): Partial<Slot> {
  return { pod: podOf(ordinal, { isReady: false }), report: null };
}

/** A slot whose old claim is gone, and whose new one gets no volume. */
export function unbound(ordinal: number, className: string): Partial<Slot> {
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
