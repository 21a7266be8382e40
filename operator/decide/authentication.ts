/**
 * Has the members refuse whoever shows no user, or let everybody in again, as the spec says. The members are asked what
 * holds now, since data may come from elsewhere: from volumes that were kept, from a backup, from `quorate auth enable`.
 */
import type { ConfiguredView } from './cluster-view.ts';
import { action, externalBlocker, type Rule, skip } from './rule.ts';

export const authentication: Rule<ConfiguredView> = ({ spec, instances, leader, cluster }) => {
  if (spec.authentication === undefined || leader?.status?.role !== 'Leader') return skip;
  // Users are those of the cluster that is followed, and so is whether they are needed.
  if (leader.status.following !== undefined) return skip;
  // A member of an older version does not take the operator's token once there are users, and could not be told to
  // let everybody in again.
  const old = instances.filter(({ isMember, status }) => isMember && status?.auth_enabled === undefined);
  if (old.length > 0)
    return externalBlocker(
      `spec.authentication is ${spec.authentication}: waiting for ${old.map(({ name }) => name).join(', ')} to ` +
        'report the authentication state',
    );
  const isEnabled = spec.authentication === 'Enabled';
  if (leader.status.auth_enabled === isEnabled) return skip;
  const reason = isEnabled
    ? 'spec.authentication is Enabled, so unauthenticated clients will be rejected'
    : 'spec.authentication is Disabled, so any client that can reach the members will have full access';
  return action({ kind: 'SetAuthentication', isEnabled }, cluster.metadata.name, reason);
};
