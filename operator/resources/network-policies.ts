/**
 * The ingress policies: those for `spec.networkPolicy`, the default one, and those beside users' policies. Policies are
 * additive: this traffic is allowed regardless of other policies in the namespace. Egress is not restricted, because
 * only users know where their backups go and what their sidecars connect to.
 */
import {
  defaultAccessPolicy,
  labels,
  logArchiver as logArchiverName,
  operatorName,
  operatorNamespaceLabel,
  operatorPodLabels,
  ownTrafficPolicy,
  ports,
  type SetName,
  setLabel,
} from '../api/names.ts';
import type { LabelSelector } from '../api/network-policy.ts';
import { sidecarPorts } from '../api/sidecar-ports.ts';
import type { RaftCluster } from '../api/types.ts';
import type { Deployment, NetworkPolicy } from '../kube/kinds.ts';
import type { DesiredState } from '../plan/decision.ts';
import { childMeta } from './child-meta.ts';
import { hashOf } from './hash.ts';
import { archiverPort, logArchiverLabels } from './log-archiver.ts';

type Rule = NonNullable<NonNullable<NetworkPolicy['spec']>['ingress']>[number];
type Peer = NonNullable<Rule['from']>[number];

/**
 * @param operatorNamespace the namespace of the operator's pods
 * @param archiver the log archiver's Deployment; null if there is none
 */
export function networkPolicies(
  cluster: RaftCluster,
  { defaultAccess, isolatingSelectors }: Pick<DesiredState, 'defaultAccess' | 'isolatingSelectors'>,
  operatorNamespace: string,
  archiver: Deployment | null,
): readonly NetworkPolicy[] {
  const operator: Peer = {
    namespaceSelector: { matchLabels: { [operatorNamespaceLabel]: operatorNamespace } },
    podSelector: { matchLabels: operatorPodLabels },
  };
  return [
    ...declaredPolicies(cluster, operator, archiver),
    ...(defaultAccess.length === 0 ? [] : [defaultPolicy(cluster, defaultAccess, operator)]),
    ...ownTrafficPolicies(cluster, isolatingSelectors, operator),
  ];
}

/**
 * A policy isolates every pod that it selects. Each of these therefore repeats a user's selector, narrowed to the
 * cluster's pods, so that it changes nothing for clients.
 */
function ownTrafficPolicies(
  cluster: RaftCluster,
  selectors: readonly LabelSelector[],
  operator: Peer,
): readonly NetworkPolicy[] {
  const { name } = cluster.metadata;
  const ofCluster = [
    { key: labels.instance, operator: 'In', values: [name] },
    { key: labels.name, operator: 'In', values: [operatorName, 'quorate-backup'] },
  ];
  const byName = new Map(selectors.map((selector) => [ownTrafficPolicy(name, hashOf(selector)), selector]));
  return [...byName].map(([policyName, { matchLabels, matchExpressions = [] }]) => {
    const podSelector = { ...(matchLabels && { matchLabels }), matchExpressions: [...matchExpressions, ...ofCluster] };
    return policy(cluster, policyName, podSelector, [
      ...memberRules(cluster, [operator]),
      { from: [operator], ports: [tcp(ports.health), tcp(archiverPort)] },
    ]);
  });
}

/** Admits the namespace on all ports, so that injected sidecars and service meshes keep working. */
function defaultPolicy(cluster: RaftCluster, [set, ...more]: readonly SetName[], operator: Peer): NetworkPolicy {
  const { name } = cluster.metadata;
  const members = { [labels.cluster]: name, ...(more.length === 0 && { [labels.set]: setLabel(set!) }) };
  return policy(cluster, defaultAccessPolicy(name), { matchLabels: members }, [
    { from: [{ podSelector: {} }, operator] },
    { ports: [tcp(ports.health), ...sidecarPorts(cluster.spec)] },
  ]);
}

function declaredPolicies(cluster: RaftCluster, operator: Peer, archiver: Deployment | null): readonly NetworkPolicy[] {
  const { metadata, spec } = cluster;
  if (spec.networkPolicy === undefined) return [];
  return [
    policy(cluster, metadata.name, { matchLabels: { [labels.cluster]: metadata.name } }, [
      ...memberRules(cluster, [operator, ...(spec.networkPolicy.clientsFrom as readonly Peer[])]),
      // Open to all: the port only reports status, and blocking a kubelet or Prometheus would break members or alerts.
      { ports: [tcp(ports.health)] },
    ]),
    ...(archiver === null
      ? []
      : [
          policy(cluster, logArchiverName(metadata.name), { matchLabels: logArchiverLabels(cluster) }, [
            { from: [operator], ports: [tcp(archiverPort)] },
          ]),
        ]),
  ];
}

/** Admits the cluster's own pods, and these clients. */
function memberRules({ metadata }: RaftCluster, clients: readonly Peer[]): readonly Rule[] {
  const members: Peer = { podSelector: { matchLabels: { [labels.cluster]: metadata.name } } };
  const commands: Peer = {
    podSelector: {
      matchLabels: { [labels.instance]: metadata.name },
      matchExpressions: [
        { key: labels.name, operator: 'In', values: ['quorate-backup', 'quorate-drill', 'quorate-follower'] },
      ],
    },
  };
  return [
    // Members may connect to the client port too, because `quorate` under `kubectl exec` may contact any member.
    { from: [members, commands, ...clients], ports: [tcp(ports.client)] },
    // This rule also lets the initial members fetch a snapshot from the restore pod, which has the cluster's label
    // and listens on the peer port.
    { from: [members], ports: [tcp(ports.peer)] },
  ];
}

function policy(
  cluster: RaftCluster,
  name: string,
  podSelector: LabelSelector,
  ingress: readonly Rule[],
): NetworkPolicy {
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: childMeta(cluster, name),
    spec: { podSelector: podSelector as NonNullable<Peer['podSelector']>, policyTypes: ['Ingress'], ingress },
  };
}

function tcp(port: number): NonNullable<Rule['ports']>[number] {
  return { port, protocol: 'TCP' };
}
