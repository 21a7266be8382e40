/** AccessRestricted: who can connect to the members now. It describes the objects that exist, not the spec. */
import { defaultAccessPolicy } from '../../api/names.ts';
import { enforcesCertificates, isAuthenticationOn, isCoveredByOthers } from '../../decide/view/access.ts';
import type { ClusterView } from '../../decide/view/cluster-view.ts';
import { type Finding, no, unknown, yes } from './finding.ts';

export function accessRestricted({ view }: { readonly view: ClusterView }): Finding {
  const { name, namespace } = view.cluster.metadata;
  const { policies } = view.observed.access;
  const isOn = isAuthenticationOn(view);
  if (isOn === true) return yes('Authentication', 'Authentication is on: clients must log in.');
  if (enforcesCertificates(view))
    return yes('ClientCertificates', 'Only clients with a trusted certificate can connect.');
  const restrictedBy = (policy: string, clients: string): string =>
    `Only ${clients} can connect, if the network plugin enforces NetworkPolicy ${policy}.`;
  if (policies?.hasDefault)
    return yes('SameNamespace', restrictedBy(defaultAccessPolicy(name), `pods in namespace ${namespace}`));
  if (policies?.hasDeclared) return yes('NetworkPolicy', restrictedBy(name, 'the clients in spec.networkPolicy'));
  if (policies !== null && isCoveredByOthers(view, policies))
    return yes('OtherNetworkPolicy', restrictedBy(policies.others.Voters!, 'the clients that your policies admit'));
  if (isOn === null) return unknown('NoLeader', 'No leader reports whether authentication is on.');
  const advice = policies === null ? ' The operator lacks the permission to list NetworkPolicies.' : '';
  return no('Open', `Authentication is off: any client that can reach the members has full access.${advice}`);
}
