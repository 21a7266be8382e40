/** The input of every decision of `kubectl quorate replace`, and how it is read. Nothing comes from a cache. */

import { podSelector, type SetName, setName } from '../../operator/api/names.ts';
import { quantityValue } from '../../operator/api/quantity.ts';
import type { RaftCluster } from '../../operator/api/types.ts';
import { isKubeError } from '../../operator/kube/errors.ts';
import {
  nodeKind,
  persistentVolumeKind,
  podKind,
  type StorageClass,
  statefulSetKind,
  storageClassKind,
} from '../../operator/kube/kinds.ts';
import type { Kind, KubeApi, KubeObject, Stored } from '../../operator/kube/types.ts';
import { raftClusterKind, readCluster } from '../../operator/observe/cluster-kind.ts';
import {
  findDefaultClass,
  hasProvisioner,
  NO_PROVISIONER,
  type Storage,
} from '../../operator/observe/placement/spare-volumes.ts';
import { type ClusterView, setNames, viewOf } from '../../operator/view/cluster-view.ts';
import { UserError } from '../../platform/text/user-error.ts';
import type { Kubernetes } from '../access/kubernetes.ts';
import type { MemberAccess } from '../access/members.ts';
import { type OperatorPresence, operatorPresence } from '../access/operator-presence.ts';
import { observeNow } from '../plan/observe-now.ts';

export type Situation = {
  readonly view: ClusterView;
  readonly operator: OperatorPresence;
  readonly templates: readonly ClaimTemplate[];
  readonly storage: NewStorage;
};

/** The immutable claim template of a StatefulSet. */
export type ClaimTemplate = {
  readonly set: SetName;
  readonly setUid: string;
  readonly className: string | undefined;
  readonly requestedBytes: number;
  readonly labels: Readonly<Record<string, string>>;
};

/** The StorageClass that the spec selects for new claims. The name `''` stands for no class. */
export type NewStorage =
  /** The user may not list StorageClasses. `name` is null if the spec relies on the default class. */
  | { readonly kind: 'NotKnown'; readonly name: string | null }
  | {
      readonly kind: 'Present' | 'Absent';
      readonly name: string;
      readonly canExpand: boolean;
      readonly provisioner: Provisioner;
      /** The PersistentVolumes of the class; null if the user may not list them. */
      readonly volumes: Storage['volumes'] | null;
      /** Absent if the user may not list nodes or volumes, or if no volume of the class is tied to nodes. */
      readonly topology?: Topology;
    };

/** What decides whether a pod can follow its volume. */
export type Topology = Pick<Storage, 'nodes' | 'classes'> & {
  /** The tolerations of the members' pods. */
  readonly tolerations: readonly object[];
};

/** `NotKnown`: a bare name, which may be a placeholder such as `manual`, or a provisioner that has not been used yet. */
type Provisioner = 'Present' | 'Absent' | 'NotKnown';

/** @throws UserError, KubeError */
export async function readSituation(
  kubernetes: Kubernetes,
  { members, obstacles }: Pick<MemberAccess, 'members' | 'obstacles'>,
  { namespace, name, uid }: RaftCluster['metadata'],
): Promise<Situation> {
  const { api } = kubernetes;
  // This check can take seconds, so it precedes the observation that has to be fresh.
  const operator = await operatorPresence(api, namespace);
  const stored = await api.get(raftClusterKind, { namespace, name });
  if (stored?.metadata.uid !== uid) throw new UserError(`RaftCluster ${name} no longer exists`);
  const cluster = readCluster(stored);
  const [storage, templates] = await Promise.all([readStorage(api, cluster), readTemplates(api, cluster)]);
  const { observed } = await observeNow(kubernetes, stored, stored, members);
  if (obstacles().length > 0) throw new UserError(obstacles().join('; '));
  return { view: viewOf(observed), operator, templates, storage };
}

async function readTemplates(api: KubeApi, { metadata }: RaftCluster): Promise<readonly ClaimTemplate[]> {
  const templates = setNames.map(async (set): Promise<ClaimTemplate[]> => {
    const live = await api.get(statefulSetKind, { namespace: metadata.namespace, name: setName(metadata.name, set) });
    const claim = live?.spec?.volumeClaimTemplates?.[0];
    if (live === null || claim === undefined) return [];
    const requestedBytes = quantityValue(claim.spec?.resources?.requests?.['storage'] ?? '0') ?? 0;
    const labels = claim.metadata?.labels ?? {};
    return [{ set, setUid: live.metadata.uid, className: claim.spec?.storageClassName, requestedBytes, labels }];
  });
  return (await Promise.all(templates)).flat();
}

async function readStorage(api: KubeApi, cluster: RaftCluster): Promise<NewStorage> {
  const { spec } = cluster;
  const classes = await listIfPermitted(api, storageClassKind);
  if (classes === null) return { kind: 'NotKnown', name: spec.storage.storageClassName ?? null };
  const name = spec.storage.storageClassName ?? findDefaultClass(classes);
  const found = classes.find(({ metadata }) => metadata.name === name);
  const volumes = await listIfPermitted(api, persistentVolumeKind);
  const ofClass = volumes?.filter((volume) => (volume.spec?.storageClassName ?? '') === name);
  const isConfined = ofClass?.some((volume) => volume.spec?.nodeAffinity !== undefined) ?? false;
  const nodes = isConfined ? await listIfPermitted(api, nodeKind) : null;
  return {
    kind: found === undefined ? 'Absent' : 'Present',
    name,
    canExpand: found?.allowVolumeExpansion === true,
    provisioner: found === undefined ? 'Absent' : checkProvisioner(found, volumes ?? []),
    volumes: ofClass ?? null,
    ...(nodes !== null && { topology: { nodes, classes, tolerations: await readTolerations(api, cluster) } }),
  };
}

function checkProvisioner(storageClass: Stored<StorageClass>, volumes: Storage['volumes']): Provisioner {
  if (hasProvisioner(storageClass, volumes)) return 'Present';
  const hasStaticVolumes = volumes.some(({ spec }) => spec?.storageClassName === storageClass.metadata.name);
  return storageClass.provisioner === NO_PROVISIONER || hasStaticVolumes ? 'Absent' : 'NotKnown';
}

/** A RuntimeClass or an admission policy can add tolerations that only the pods show. */
async function readTolerations(api: KubeApi, { metadata, spec }: RaftCluster): Promise<readonly object[]> {
  const { namespace, name } = metadata;
  const { items } = await api.list(podKind, { namespace, labelSelector: podSelector(name, 'Voters') });
  return [...(spec.scheduling.tolerations ?? []), ...items.flatMap((pod) => pod.spec?.tolerations ?? [])];
}

async function listIfPermitted<T extends KubeObject>(
  api: KubeApi,
  kind: Kind<T>,
): Promise<readonly Stored<T>[] | null> {
  try {
    return (await api.list(kind, {})).items;
  } catch (error) {
    if (isKubeError(error, 'Forbidden')) return null;
    throw error;
  }
}
