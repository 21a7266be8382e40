/**
 * Enables or disables authentication according to the spec. The current state comes from the members, because it can
 * originate elsewhere: retained volumes, a backup or `quorate auth enable`.
 */

import type { ApiStatus } from '../../../client/api/status.ts';
import { action, externalBlocker, type Rule, skip } from '../rule.ts';
import type { ClusterView, ConfiguredView, Instance } from '../view/cluster-view.ts';

export const authentication: Rule<ConfiguredView> = (view) => {
  const { spec, leader, cluster } = view;
  if (spec.authentication === undefined || leader?.status?.role !== 'Leader') return skip;
  if (isStandby(leader.status)) return skip;
  const isEnabled = spec.authentication === 'Enabled';
  if (leader.status.auth_enabled === isEnabled) return skip;
  const delay = authenticationDelay(view);
  if (delay !== null) return externalBlocker(delay);
  const strict = isEnabled ? [] : view.instances.filter(({ pod }) => pod?.requiresAuth).map(({ name }) => name);
  // With authentication disabled, these members would reject every client.
  if (strict.length > 0)
    return {
      ...externalBlocker(`authentication is disabled after the restart of ${strict.join(', ')}`),
      isConsequence: true,
    };
  const reason = isEnabled
    ? 'spec.authentication is Enabled, so unauthenticated clients will be rejected'
    : 'spec.authentication is Disabled, so any client that can reach the members will have full access';
  return action({ kind: 'SetAuthentication', isEnabled }, cluster.metadata.name, reason);
};

/** Whether the spec requires authentication, but the cluster has not enabled it yet. */
export function isAuthenticationPending({ spec, instances }: ClusterView): boolean {
  const reports = instances.flatMap(({ status }) => (status?.auth_enabled === undefined ? [] : [status]));
  return spec.authentication === 'Enabled' && reports.some((status) => !status.auth_enabled && !isStandby(status));
}

/** Whether authentication is on although the spec does not say so, as after a rollback that removed the field. */
export function isAuthenticationUndeclared({ spec, instances }: ClusterView): boolean {
  const isOn = ({ isMember, status }: Instance): boolean =>
    isMember && status?.auth_enabled === true && !isStandby(status);
  return spec.authentication === undefined && instances.some(isOn);
}

/** A standby replicates its users and its authentication setting from its source. */
function isStandby({ following, replication }: ApiStatus): boolean {
  return following !== undefined || replication?.state === 'AwaitingSource';
}

/**
 * Why `spec.authentication` cannot be applied yet; null if it can. Every member must support the setting first. A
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
  return `spec.authentication is ${view.spec.authentication}: waiting for ${names} to report the authentication state`;
}

/** The image that the member starts with next; null if it is unknown. */
function nextImage({ status, sets, observed }: ClusterView, { pod, set }: Instance): string | null {
  if (pod !== null) return pod.image;
  return sets[set]?.templateHash === observed.templateHashes[set] ? (status.image ?? null) : null;
}
