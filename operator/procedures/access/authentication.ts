/**
 * Enables or disables authentication, as wanted-access.ts decides. The current state comes from the members, because it
 * can originate elsewhere: retained volumes, a backup or `quorate auth enable`.
 */

import type { ClusterView, ConfiguredView } from '../../view/cluster-view.ts';
import { action, externalBlocker, type Rule, skip } from '../rule.ts';
import { isStandby, wantedAuthentication } from './wanted-access.ts';

export const authentication: Rule<ConfiguredView> = (view) => {
  const { leader, cluster } = view;
  const wanted = wantedAuthentication(view);
  if (wanted === null || leader?.status?.role !== 'Leader') return skip;
  if (isStandby(leader.status)) return skip;
  const { isEnabled, cause } = wanted;
  if (leader.status.auth_enabled === isEnabled) return skip;
  const strict = isEnabled ? [] : view.instances.filter(({ pod }) => pod?.requiresAuth).map(({ name }) => name);
  // With authentication disabled, these members would reject every client.
  if (strict.length > 0)
    return {
      ...externalBlocker(`authentication is disabled after the restart of ${strict.join(', ')}`),
      isConsequence: true,
    };
  const reason = isEnabled
    ? `${cause}, so unauthenticated clients will be rejected`
    : `${cause}, so any client that can reach the members will have full access`;
  return action({ kind: 'SetAuthentication', isEnabled }, cluster.metadata.name, reason);
};

/** Why the cluster needs authentication, if it has not enabled it yet. */
export function findPendingAuthentication(view: ClusterView): string | null {
  const wanted = wantedAuthentication(view);
  const isOff = view.instances.some(({ status }) => status?.auth_enabled === false && !isStandby(status));
  return wanted?.isEnabled === true && isOff ? wanted.cause : null;
}
