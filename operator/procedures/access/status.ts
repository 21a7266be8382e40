/** AccessRestricted: who can connect to the members now. It is True only if the objects that exist show a restriction. */
import { clientService, defaultAccessPolicy, isOwnTrafficPolicy, type SetName } from '../../api/names.ts';
import { includesEveryone } from '../../api/network-policy.ts';
import { refusalWithAdvice } from '../../api/refused-write.ts';
import type { AdmittedClients, PoliciesView } from '../../observe/types.ts';
import type { ClusterView } from '../../view/cluster-view.ts';
import type { Facts } from '../facts.ts';
import { type Finding, no, unknown, yes } from '../finding.ts';
import { findPendingAuthentication } from './authentication.ts';
import { enforcesCertificates, isAuthenticationOn, listPopulatedSets } from './wanted-access.ts';

export function accessRestricted({ view }: { readonly view: ClusterView }): Finding {
  const { policies } = view.observed.access;
  const isOn = isAuthenticationOn(view);
  if (isOn === true) return yes('Authentication', 'Authentication is on: clients must log in.');
  if (enforcesCertificates(view))
    return yes('ClientCertificates', 'Only clients with a trusted certificate can connect.');
  const finding =
    policies === null ? open(' The operator lacks the permission to list NetworkPolicies.') : judge(view, policies);
  return isOn === null && finding.status !== 'True'
    ? unknown('NoLeader', 'No leader reports whether authentication is on.')
    : finding;
}

/** Policies add up, so the widest one determines the access of anonymous clients. */
function judge(view: ClusterView, { hasDefault, hasDeclared, ...policies }: PoliciesView): Finding {
  const { name, namespace } = view.cluster.metadata;
  const sets = listPopulatedSets(view);
  const others = policies.others.filter(({ selects }) => sets.some((set) => selects[set] !== 'None'));
  const findAdmitting = (clients: AdmittedClients) => others.find(({ admits }) => admits === clients)?.name;
  const isSelected = (set: SetName): boolean => others.some(({ selects }) => selects[set] !== 'None');

  const isDeclaredOpen = hasDeclared && includesEveryone(view.spec.networkPolicy?.clientsFrom ?? []);
  const widest = isDeclaredOpen ? name : findAdmitting('Everyone');
  if (widest !== undefined) return open(` NetworkPolicy ${widest} admits every client.`);
  if (!hasDeclared && !hasDefault && !sets.every(isSelected)) return open('');

  const uncertain = (problem: string): Finding =>
    unknown('OtherNetworkPolicy', `Authentication is off, and NetworkPolicy ${problem}. Check who can connect.`);
  const outward = findAdmitting('Outsiders');
  if (outward !== undefined) return uncertain(`${outward} may admit clients from outside namespace ${namespace}`);
  const isCovered = (set: SetName): boolean => hasDeclared || others.some(({ selects }) => selects[set] === 'All');
  const partial = others.find(({ selects }) => sets.some((set) => selects[set] === 'Some' && !isCovered(set)));
  if (partial !== undefined) return uncertain(`${partial.name} selects only some members`);

  const restrictedBy = (policy: string, clients: string): string =>
    `Only ${clients} can connect, if the network plugin enforces NetworkPolicy ${policy}.`;
  if (hasDefault)
    return yes('SameNamespace', restrictedBy(defaultAccessPolicy(name), `pods in namespace ${namespace}`));
  const local = findAdmitting('SameNamespace');
  const listed = 'the clients in spec.networkPolicy';
  if (hasDeclared && local === undefined) return yes('NetworkPolicy', restrictedBy(name, listed));
  const admitted = local === undefined ? "the cluster's own pods" : `selected pods in namespace ${namespace}`;
  const clients = hasDeclared ? `${listed} and ${admitted}` : admitted;
  return yes('OtherNetworkPolicy', restrictedBy(local ?? others[0]!.name, clients));
}

function open(detail: string): Finding {
  return no('Open', `Authentication is off: any client that can reach the members has full access.${detail}`);
}

export function authenticationPending({ view }: Facts): Finding | null {
  const cause = findPendingAuthentication(view);
  return cause === null ? null : no('EnablingAuthentication', `${cause}, but authentication is not on yet.`);
}

/** A deployment must not succeed while the cluster is open to clients that its spec excludes. */
export function restrictionRefused({ cluster: { metadata, spec }, observed }: Facts): Finding | null {
  const hasSourceRanges = (spec.services.client.loadBalancerSourceRanges ?? []).length > 0;
  const refused = observed.refused
    .filter(({ task }) => task === 'create' || task === 'change' || task === 'revert')
    .find(({ kind, name }) =>
      kind === 'Service'
        ? hasSourceRanges && name === clientService(metadata.name)
        : kind === 'NetworkPolicy' && !isOwnTrafficPolicy(metadata.name, name),
    );
  if (refused === undefined) return null;
  if (refused.name === defaultAccessPolicy(metadata.name)) {
    const advice = 'Allow the policy, or set spec.authentication.';
    return no(
      'RestrictionRefused',
      `Other namespaces may have anonymous access. ${advice} ${refusalWithAdvice(refused)}`,
    );
  }
  const field = refused.kind === 'Service' ? 'services.client.loadBalancerSourceRanges' : 'networkPolicy';
  return no('RestrictionRefused', `spec.${field} may not be in effect. ${refusalWithAdvice(refused)}`);
}
