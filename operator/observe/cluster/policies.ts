/** Relates the NetworkPolicies of a namespace to a cluster's pods. */
import {
  defaultAccessPolicy,
  isOwnTrafficPolicy,
  labels,
  logArchiver,
  ownLabels,
  type SetName,
  setLabel,
} from '../../api/names.ts';
import type { RaftCluster } from '../../api/types.ts';
import type { NetworkPolicy, Pod } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/types.ts';
import type { OtherPolicy, PoliciesView } from '../types.ts';
import { findAdmittedClients, type Labels, matches, mayAdmitNamespace } from './policy-rules.ts';

type Policies = readonly Stored<NetworkPolicy>[];
type Pods = readonly Stored<Pod>[];

export function viewPolicies(cluster: RaftCluster, policies: Policies, pods: Pods): PoliciesView {
  const { name, namespace } = cluster.metadata;
  const own = policies.filter(({ metadata }) => metadata.labels?.[labels.cluster] === name);
  const findOwn = (wanted: string) => own.find(({ metadata }) => metadata.name === wanted);
  const [byDefault, declared] = [findOwn(defaultAccessPolicy(name)), findOwn(name)];
  const ours = [
    byDefault,
    declared,
    findOwn(logArchiver(name)),
    ...own.filter(({ metadata }) => isOwnTrafficPolicy(name, metadata.name)),
  ];
  const others = policies
    .filter((policy) => !ours.includes(policy) && restrictsIngress(policy))
    .flatMap((policy): OtherPolicy[] => {
      const { podSelector = {} } = policy.spec ?? {};
      const coverageOf = (set: SetName): OtherPolicy['selects'][SetName] => {
        const { expected, existing } = listMemberLabels(cluster, set, pods);
        if (![expected, ...existing].some((one) => matches(podSelector, one))) return 'None';
        return existing.every((one) => matches(podSelector, one)) ? 'All' : 'Some';
      };
      const selects = { Voters: coverageOf('Voters'), Readers: coverageOf('Readers') };
      const selectsMember = selects.Voters !== 'None' || selects.Readers !== 'None';
      if (!selectsMember && !listServerLabels(cluster).some((one) => matches(podSelector, one))) return [];
      const admits = selectsMember ? findAdmittedClients(policy, namespace) : 'None';
      return [{ name: policy.metadata.name, podSelector, selects, admits }];
    })
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  return { hasDefault: byDefault !== undefined, hasDeclared: declared !== undefined, others };
}

/**
 * Whether the policy for `spec.networkPolicy` excludes every pod of a namespace, and no other policy may admit one.
 *
 * @param policies the policies in the cluster's namespace
 * @param namespace its labels are null if the operator may not read them
 */
export function blocksNamespace(
  cluster: RaftCluster,
  policies: Policies,
  pods: Pods,
  namespace: { readonly name: string; readonly labels: Labels | null },
): boolean {
  if (namespace.name === cluster.metadata.namespace) return false;
  const { hasDeclared, others } = viewPolicies(cluster, policies, pods);
  const selecting = [
    cluster.metadata.name,
    ...others.filter(({ admits }) => admits !== 'None').map(({ name }) => name),
  ];
  return (
    hasDeclared &&
    !policies.some(
      (one) => selecting.includes(one.metadata.name) && mayAdmitNamespace(one, namespace.name, namespace.labels),
    )
  );
}

function restrictsIngress({ spec }: NetworkPolicy): boolean {
  return spec?.policyTypes?.includes('Ingress') ?? true;
}

/** The spec gives the labels of pods that do not exist yet. Existing pods add those that webhooks have set. */
function listMemberLabels(cluster: RaftCluster, set: SetName, pods: Pods): { expected: Labels; existing: Labels[] } {
  const role = { [labels.role]: set === 'Voters' ? 'voter' : 'learner' };
  const own = { ...ownLabels(cluster.metadata.name), [labels.set]: setLabel(set) };
  const existing = pods
    .map(({ metadata }) => metadata.labels ?? {})
    .filter((one) => one[labels.cluster] === cluster.metadata.name && one[labels.set] === setLabel(set));
  // A member's role label comes and goes while it joins, which must not toggle the default policy.
  return {
    expected: { ...userLabels(cluster), ...own, ...role },
    existing: existing.map((one) => ({ ...one, ...role })),
  };
}

/** The labels of the other pods that accept connections: the restore pod and the log archiver. */
function listServerLabels(cluster: RaftCluster): readonly Labels[] {
  const { metadata, spec, status } = cluster;
  const restore = { ...ownLabels(metadata.name), [labels.task]: 'restore' };
  const backup = { [labels.name]: 'quorate-backup', [labels.instance]: metadata.name };
  return [
    ...(spec.bootstrap?.restore?.archive !== undefined && status.hasFormed !== true ? [restore] : []),
    ...(spec.backup === undefined
      ? []
      : [
          { ...restore, ...backup },
          { ...backup, [labels.task]: 'archive-log' },
        ]),
  ].map((own) => ({ ...userLabels(cluster), ...own }));
}

function userLabels({ spec }: RaftCluster): Labels {
  return { ...spec.commonMetadata?.labels, ...spec.podTemplate.labels };
}
