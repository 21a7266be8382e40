/**
 * Enables or disables authentication, as view/access.ts decides. The current state comes from the members, because it
 * can originate elsewhere: retained volumes, a backup or `quorate auth enable`.
 */

import { action, externalBlocker, type Rule, skip } from '../rule.ts';
import { isStandby, wantedAuthentication } from '../view/access.ts';
import type { ClusterView, ConfiguredView, Instance } from '../view/cluster-view.ts';

export const authentication: Rule<ConfiguredView> = (view) => {
  const { leader, cluster } = view;
  const wanted = wantedAuthentication(view);
  if (wanted === null || leader?.status?.role !== 'Leader') return skip;
  if (isStandby(leader.status)) return skip;
  const { isEnabled, cause } = wanted;
  if (leader.status.auth_enabled === isEnabled) return skip;
  // Turning authentication off ends an outage of the clients, and cannot lock the operator out.
  const delay = leader.status.auth_enabled === true ? null : authenticationDelay(view);
  if (delay !== null) return externalBlocker(`${cause}: ${delay}`);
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

/**
 * Why authentication cannot be enabled yet; null if it can. Every member must support the setting first. A
 * member of an older version rejects the operator's token once authentication is enabled, so the operator could not
 * disable authentication again. A member that is down counts as supporting the setting if its next image is known to
 * support it.
 */
export function authenticationDelay(view: ClusterView): string | null {
  const members = view.instances.filter(({ isMember }) => isMember);
  const supporting = members.flatMap(({ status, pod }) =>
    status?.auth_enabled === undefined ? [] : (pod?.image ?? []),
  );
  const unknown = members.filter((instance) =>
    instance.status?.state === 'Member'
      ? instance.status.auth_enabled === undefined
      : !supporting.some((image) => image === nextImage(view, instance)),
  );
  if (unknown.length === 0) return null;
  const names = unknown.map(({ name }) => name).join(', ');
  return `waiting for ${names} to report the authentication state`;
}

/** The image that the member starts with next; null if it is unknown. */
function nextImage({ status, sets, observed }: ClusterView, { pod, set }: Instance): string | null {
  if (pod !== null) return pod.image;
  return sets[set]?.templateHash === observed.templateHashes[set] ? (status.image ?? null) : null;
}
