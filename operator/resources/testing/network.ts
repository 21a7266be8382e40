/** A model of NetworkPolicy semantics (https://kubernetes.io/docs/concepts/services-networking/network-policies/). */
import { BlockList, isIPv6 } from 'node:net';
import type { NetworkPolicy } from '../../kube/kinds.ts';

export type Pod = { readonly namespace: string; readonly labels: Readonly<Record<string, string>> };
/** A pod or an external address. A pod's own node is always allowed, so no policy blocks its kubelet. */
export type Caller = Pod | string;

type Spec = NonNullable<NetworkPolicy['spec']>;
type Rule = NonNullable<Spec['ingress']>[number];
type Peer = NonNullable<Rule['from']>[number];
type Selector = NonNullable<Peer['podSelector']>;
type Port = { readonly port: number; readonly protocol: 'TCP' | 'UDP' };

/** Whether a connection is allowed by both the destination's ingress rules and the source pod's egress rules. */
export function passes(
  policies: readonly NetworkPolicy[],
  from: Caller,
  to: Pod,
  port: number,
  protocol: Port['protocol'] = 'TCP',
): boolean {
  const isLetOut = typeof from === 'string' || isOpen(policies, 'Egress', from, to, { port, protocol });
  return isLetOut && isOpen(policies, 'Ingress', to, from, { port, protocol });
}

/** A pod that no policy selects is open. A pod that several policies select allows their union. */
function isOpen(
  policies: readonly NetworkPolicy[],
  direction: 'Ingress' | 'Egress',
  pod: Pod,
  other: Caller,
  { port, protocol }: Port,
): boolean {
  const selecting = policies
    .filter(({ metadata }) => metadata?.namespace === pod.namespace)
    .flatMap(({ spec }) =>
      spec?.policyTypes?.includes(direction) === true && selects(spec.podSelector, pod.labels) ? [spec] : [],
    );
  return selecting.length === 0 || selecting.some((spec) => rulesOf(spec, direction).some(lets));

  function lets({ from: peers = [], ports = [] }: Rule): boolean {
    const isPort = ports.length === 0 || ports.some((one) => one.port === port && (one.protocol ?? 'TCP') === protocol);
    return isPort && (peers.length === 0 || peers.some((peer) => isPeer(peer, other, pod.namespace)));
  }
}

function rulesOf({ ingress = [], egress = [] }: Spec, direction: 'Ingress' | 'Egress'): readonly Rule[] {
  return direction === 'Ingress' ? ingress : egress.map(({ to = [], ports = [] }) => ({ from: to, ports }));
}

function isPeer({ ipBlock, namespaceSelector, podSelector }: Peer, from: Caller, ownNamespace: string): boolean {
  if (typeof from === 'string') {
    return ipBlock !== undefined && isIn(from, [ipBlock.cidr]) && !isIn(from, ipBlock.except ?? []);
  }
  if (ipBlock !== undefined) return false;
  const isNamespace =
    namespaceSelector === undefined
      ? from.namespace === ownNamespace
      : selects(namespaceSelector, { 'kubernetes.io/metadata.name': from.namespace });
  return isNamespace && selects(podSelector, from.labels);
}

function selects({ matchLabels = {}, matchExpressions = [] }: Selector = {}, labels: Pod['labels']): boolean {
  return (
    Object.entries(matchLabels).every(([key, value]) => labels[key] === value) &&
    matchExpressions.every(({ key, operator, values = [] }) => {
      const value = labels[key];
      if (operator === 'Exists') return value !== undefined;
      if (operator === 'DoesNotExist') return value === undefined;
      return (value !== undefined && values.includes(value)) === (operator === 'In');
    })
  );
}

function isIn(address: string, blocks: readonly string[]): boolean {
  const list = new BlockList();
  for (const block of blocks) {
    const [network = '', bits] = block.split('/');
    list.addSubnet(network, Number(bits), isIPv6(network) ? 'ipv6' : 'ipv4');
  }
  return list.check(address, isIPv6(address) ? 'ipv6' : 'ipv4');
}
