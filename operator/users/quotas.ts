/**
 * Decides which prefix quotas to set and remove for a RaftUser.
 *
 * Quotas have no owner field, so the operator records each quota that it sets in the name of an empty marker role
 * (`limitMarkerOf`). A RaftUser owns a quota only if a marker has exactly the quota's values. Any other quota was set
 * or changed manually and is left alone. The marker is created before the quota and deleted after it, so a crash never
 * orphans a quota.
 */
import { quantityValue } from '../api/quantity.ts';
import type { UserPermission } from '../api/user.ts';
import type { PrefixQuota, StoredUsers, UserChange } from '../members/users.ts';
import { limitMarkerOf, limitMarkerPrefix } from './names.ts';

export function quotasOf(permissions: readonly UserPermission[]): readonly PrefixQuota[] {
  return permissions.flatMap(({ prefix, limits }) => {
    if (prefix === undefined || limits === undefined) return [];
    const { keys = null, size, writesPerSecond = null } = limits;
    const bytes = size === undefined ? null : Math.floor(quantityValue(size)!);
    return { prefix, keys, bytes, writesPerSecond };
  });
}

/** Why some of the quotas cannot be set, or null. Overlapping quotas conflict, because a key can have only one. */
export function limitProblem(id: string, wanted: readonly PrefixQuota[], stored: StoredUsers): string | null {
  if (wanted.length === 0) return null;
  const foreign = foreignQuotas(id, stored).find((limit) => wanted.some((one) => overlap(one, limit)));
  if (foreign === undefined) return null;
  return `The prefix ${foreign.prefix} has a quota that this RaftUser did not set. Remove it with quorate limit remove, or remove the limits from spec.permissions.`;
}

/** The changes that give the RaftUser exactly these quotas, except those that overlap a quota that it does not own. */
export function quotaChanges(id: string, wanted: readonly PrefixQuota[], stored: StoredUsers): readonly UserChange[] {
  const { limits, roles } = stored;
  const foreign = foreignQuotas(id, stored);
  const own = limits.filter((limit) => !foreign.includes(limit));
  const present = new Set(own.map((limit) => limitMarkerOf(id, limit)));
  const wantedMarkers = new Set(wanted.map((limit) => limitMarkerOf(id, limit)));
  const missing = wanted.filter(
    (limit) => !present.has(limitMarkerOf(id, limit)) && !foreign.some((other) => overlap(limit, other)),
  );
  return [
    // Removals go first, because the cluster rejects overlapping quotas.
    ...own
      .filter(({ prefix }) => !wanted.some((limit) => limit.prefix === prefix))
      .map(({ prefix }): UserChange => ({ kind: 'RemoveLimit', prefix })),
    ...missing.flatMap((limit): readonly UserChange[] => {
      const role = limitMarkerOf(id, limit);
      return [...(roles.has(role) ? [] : [{ kind: 'AddRole', role } as const]), { kind: 'SetLimit', limit }];
    }),
    ...[...roles.keys()]
      .filter((role) => role.startsWith(limitMarkerPrefix(id)) && !wantedMarkers.has(role))
      .map((role): UserChange => ({ kind: 'DeleteRole', role })),
  ];
}

function foreignQuotas(id: string, { limits, roles }: StoredUsers): readonly PrefixQuota[] {
  return limits.filter((limit) => !roles.has(limitMarkerOf(id, limit)));
}

function overlap({ prefix: a }: PrefixQuota, { prefix: b }: PrefixQuota): boolean {
  return a.startsWith(b) || b.startsWith(a);
}
