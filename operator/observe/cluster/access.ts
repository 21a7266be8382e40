/** Reads the objects that determine who can connect to a cluster: RaftUsers, NetworkPolicies and the client Service. */
import { clientService, defaultAccessPolicy, labels, ownLabels, type SetName, setLabel } from '../../api/names.ts';
import type { RaftCluster } from '../../api/types.ts';
import type { NetworkPolicy, Pod } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/types.ts';
import { holds } from '../placement/node-constraints.ts';
import type { Source } from '../source.ts';
import type { AccessView, PoliciesView } from '../types.ts';

type Labels = Readonly<Record<string, string>>;

export async function observeAccess(
  cluster: RaftCluster,
  pods: readonly Stored<Pod>[],
  source: Pick<Source, 'raftUsers' | 'networkPolicies' | 'service'>,
): Promise<AccessView> {
  const [raftUser, policies, isExposed] = await Promise.all([
    findRaftUser(cluster, source),
    source.networkPolicies(cluster.metadata.namespace),
    hasExternalService(cluster, source),
  ]);
  return { raftUser, policies: policies === 'NotKnown' ? null : viewPolicies(cluster, policies, pods), isExposed };
}

async function findRaftUser(cluster: RaftCluster, source: Pick<Source, 'raftUsers'>): Promise<string | null> {
  const { metadata: home, spec } = cluster;
  if (spec.authentication !== undefined) return null;
  for (const namespace of [home.namespace, ...(spec.users?.allowedNamespaces ?? []).map(({ name }) => name)]) {
    const [first] = (await source.raftUsers(namespace))
      .filter(({ spec }) => spec?.clusterName === home.name && (spec.clusterNamespace ?? namespace) === home.namespace)
      .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
      .map(({ metadata }) => metadata.name)
      .sort();
    if (first !== undefined) return `${namespace}/${first}`;
  }
  return null;
}

async function hasExternalService({ metadata, spec }: RaftCluster, source: Pick<Source, 'service'>): Promise<boolean> {
  if (spec.services.client.type === 'ClusterIP') return false;
  const service = await source.service({ namespace: metadata.namespace, name: clientService(metadata.name) });
  return typeof service === 'object' && (service.spec?.type ?? 'ClusterIP') !== 'ClusterIP';
}

function viewPolicies(
  cluster: RaftCluster,
  policies: readonly Stored<NetworkPolicy>[],
  pods: readonly Stored<Pod>[],
): PoliciesView {
  const { name } = cluster.metadata;
  const findOwn = (wanted: string) =>
    policies.find(({ metadata }) => metadata.name === wanted && metadata.labels?.[labels.cluster] === name);
  const [byDefault, declared] = [findOwn(defaultAccessPolicy(name)), findOwn(name)];
  const others = policies
    .filter((policy) => policy !== byDefault && policy !== declared)
    .filter(({ spec }) => spec?.policyTypes?.includes('Ingress') ?? true);
  const findOther = (set: SetName): string | null => {
    const members = listMemberLabels(cluster, set, pods);
    const selecting = others.filter((policy) => members.some((member) => selectsPod(policy, member)));
    return selecting.map(({ metadata }) => metadata.name).sort()[0] ?? null;
  };
  return {
    hasDefault: byDefault !== undefined,
    hasDeclared: declared !== undefined,
    others: { Voters: findOther('Voters'), Readers: findOther('Readers') },
  };
}

/** The spec gives the labels of pods that do not exist yet. Existing pods add those that webhooks have set. */
function listMemberLabels({ metadata, spec }: RaftCluster, set: SetName, pods: readonly Stored<Pod>[]): Labels[] {
  const expected = {
    ...spec.commonMetadata?.labels,
    ...spec.podTemplate.labels,
    ...ownLabels(metadata.name),
    [labels.set]: setLabel(set),
    [labels.role]: set === 'Voters' ? 'voter' : 'learner',
  };
  const existing = pods.map((pod) => pod.metadata.labels ?? {}).filter((one) => one[labels.set] === setLabel(set));
  // A member's role label comes and goes while it joins, which must not toggle the default policy.
  return [expected, ...existing.map((one) => ({ ...one, [labels.role]: expected[labels.role] }))];
}

function selectsPod({ spec }: NetworkPolicy, podLabels: Labels): boolean {
  const { matchLabels = {}, matchExpressions = [] } = spec?.podSelector ?? {};
  return (
    Object.entries(matchLabels).every(([key, value]) => podLabels[key] === value) &&
    matchExpressions.every(({ values = [], ...expression }) => holds({ ...expression, values: [...values] }, podLabels))
  );
}
