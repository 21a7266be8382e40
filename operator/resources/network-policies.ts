/**
 * The ingress policies for `spec.networkPolicy`. Policies are additive: this traffic is allowed regardless of other
 * policies in the namespace, and users can allow more with their own policies. Egress is not restricted, because only
 * users know where their backups go and what their sidecars connect to.
 */
import {
  labels,
  logArchiver as logArchiverName,
  operatorNamespaceLabel,
  operatorPodLabels,
  ports,
} from '../api/names.ts';
import type { RaftCluster } from '../api/types.ts';
import type { Deployment, NetworkPolicy } from '../kube/kinds.ts';
import { childMeta } from './child-meta.ts';
import { archiverPort, logArchiverLabels } from './log-archiver.ts';

type Rule = NonNullable<NonNullable<NetworkPolicy['spec']>['ingress']>[number];
type Peer = NonNullable<Rule['from']>[number];

/**
 * @param operatorNamespace the namespace of the operator's pods
 * @param archiver the log archiver's Deployment; null if there is none
 */
export function networkPolicies(
  cluster: RaftCluster,
  operatorNamespace: string,
  archiver: Deployment | null,
): readonly NetworkPolicy[] {
  const { metadata, spec } = cluster;
  if (spec.networkPolicy === undefined) return [];
  const ofCluster = { [labels.cluster]: metadata.name };
  const members: Peer = { podSelector: { matchLabels: ofCluster } };
  const commands: Peer = {
    podSelector: {
      matchLabels: { [labels.instance]: metadata.name },
      matchExpressions: [
        { key: labels.name, operator: 'In', values: ['quorate-backup', 'quorate-drill', 'quorate-follower'] },
      ],
    },
  };
  const operator: Peer = {
    namespaceSelector: { matchLabels: { [operatorNamespaceLabel]: operatorNamespace } },
    podSelector: { matchLabels: operatorPodLabels },
  };
  return [
    policy(cluster, metadata.name, ofCluster, [
      // Members may connect to the client port too, because `quorate` under `kubectl exec` may contact any member.
      {
        from: [members, commands, operator, ...(spec.networkPolicy.clientsFrom as readonly Peer[])],
        ports: [tcp(ports.client)],
      },
      // This rule also lets the initial members fetch a snapshot from the restore pod, which has the cluster's label
      // and listens on the peer port.
      { from: [members], ports: [tcp(ports.peer)] },
      // Open to all: the port only reports status, and blocking a kubelet or Prometheus would break members or alerts.
      { ports: [tcp(ports.health)] },
    ]),
    ...(archiver === null
      ? []
      : [
          policy(cluster, logArchiverName(metadata.name), logArchiverLabels(cluster), [
            { from: [operator], ports: [tcp(archiverPort)] },
          ]),
        ]),
  ];
}

function policy(
  cluster: RaftCluster,
  name: string,
  matchLabels: Readonly<Record<string, string>>,
  ingress: readonly Rule[],
): NetworkPolicy {
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: childMeta(cluster, name),
    spec: { podSelector: { matchLabels }, policyTypes: ['Ingress'], ingress },
  };
}

function tcp(port: number): NonNullable<Rule['ports']>[number] {
  return { port, protocol: 'TCP' };
}
