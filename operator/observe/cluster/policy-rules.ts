/** Evaluates NetworkPolicies: which pods they select, and whom they admit to a member's client port. */
import { operatorNamespaceLabel as namespaceNameLabel, ports } from '../../api/names.ts';
import { includesEveryone, type LabelSelector } from '../../api/network-policy.ts';
import type { NetworkPolicy } from '../../kube/kinds.ts';
import { holds } from '../placement/node-constraints.ts';
import type { AdmittedClients } from '../types.ts';

export type Labels = Readonly<Record<string, string>>;
type Rule = NonNullable<NonNullable<NetworkPolicy['spec']>['ingress']>[number];
type Peer = NonNullable<Rule['from']>[number];

/** The ports through which Linkerd and Istio's ambient mode tunnel connections to any port of a pod. */
const TUNNEL_PORTS = [4143, 15_008];

export function matches({ matchLabels = {}, matchExpressions = [] }: LabelSelector = {}, labels: Labels): boolean {
  return (
    Object.entries(matchLabels).every(([key, value]) => labels[key] === value) &&
    matchExpressions.every(({ values = [], ...expression }) => holds({ ...expression, values: [...values] }, labels))
  );
}

export function findAdmittedClients(policy: NetworkPolicy, namespace: string): AdmittedClients {
  const rules = listClientRules(policy);
  const isOpen = (rule: Rule): boolean => !rule.from?.length || includesEveryone(rule.from);
  if (rules.some((rule) => isOpen(rule) && opensPort(rule, ports.client, 'client'))) return 'Everyone';
  if (rules.length === 0) return 'None';
  return rules.some((rule) => isOpen(rule) || !rule.from!.every((peer) => isWithin(peer, namespace)))
    ? 'Outsiders'
    : 'SameNamespace';
}

/**
 * Whether the policy may admit a client from a namespace other than its own. An `ipBlock` may contain any pod.
 *
 * @param labels the namespace's labels; null if they are unknown
 */
export function mayAdmitNamespace(policy: NetworkPolicy, name: string, labels: Labels | null): boolean {
  const mayInclude = ({ ipBlock, namespaceSelector }: Peer): boolean => {
    if (namespaceSelector === undefined) return ipBlock !== undefined;
    const selector =
      labels === null ? { matchExpressions: listNameRequirements(namespaceSelector) } : namespaceSelector;
    return matches(selector, { ...labels, [namespaceNameLabel]: name });
  };
  return listClientRules(policy).some(({ from }) => !from?.length || from.some(mayInclude));
}

/** The rules that lead to the client port, directly or through a mesh. */
function listClientRules({ spec }: NetworkPolicy): readonly Rule[] {
  return (spec?.ingress ?? []).filter(
    (rule) => opensPort(rule, ports.client, 'client') || TUNNEL_PORTS.some((port) => opensPort(rule, port)),
  );
}

function opensPort(rule: Rule, number: number, name?: string): boolean {
  if (!rule.ports?.length) return true;
  return rule.ports.some(({ protocol = 'TCP', port, endPort }) => {
    if (protocol !== 'TCP') return false;
    if (typeof port === 'number') return port <= number && number <= (endPort ?? port);
    return port === undefined || port === name;
  });
}

function isWithin({ ipBlock, namespaceSelector }: Peer, namespace: string): boolean {
  if (namespaceSelector === undefined) return ipBlock === undefined;
  return listNameRequirements(namespaceSelector).some(
    ({ operator, values = [] }) => operator === 'In' && values.every((value) => value === namespace),
  );
}

/** The part of a namespace selector that concerns the namespace's name. */
function listNameRequirements({ matchLabels = {}, matchExpressions = [] }: LabelSelector) {
  const equalities = Object.entries(matchLabels).map(([key, value]) => ({ key, operator: 'In', values: [value] }));
  return [...equalities, ...matchExpressions].filter(({ key }) => key === namespaceNameLabel);
}
