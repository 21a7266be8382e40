/** Converts a RaftUser's permissions to role permissions, and computes the changes that a role needs. */
import type { UserPermission } from '../api/user.ts';
import type { Permission, UserChange } from '../members/users.ts';

const FIRST_KEY = Buffer.alloc(1);
const NO_END = Buffer.alloc(1);

/** One permission per key range. */
export function permissionsOf(requested: readonly UserPermission[]): readonly Permission[] {
  const byRange = new Map<string, Permission>();
  for (const one of requested) {
    const permission = permissionOf(one);
    const known = byRange.get(rangeOf(permission));
    // A role has one permission per range, so separate Read and Write entries merge.
    const access = known === undefined || known.access === permission.access ? permission.access : 'ReadWrite';
    byRange.set(rangeOf(permission), { ...permission, access });
  }
  return [...byRange.values()];
}

/** The changes that give the role exactly the wanted permissions. Grants come first, to avoid a gap in access. */
export function roleChanges(
  role: string,
  wanted: readonly Permission[],
  present: readonly Permission[],
): readonly UserChange[] {
  const [wantedAccess, presentAccess] = [accessByRange(wanted), accessByRange(present)];
  return [
    ...wanted
      .filter((permission) => presentAccess.get(rangeOf(permission)) !== permission.access)
      .map((permission): UserChange => ({ kind: 'Grant', role, permission })),
    ...present
      .filter((permission) => !wantedAccess.has(rangeOf(permission)))
      .map((permission): UserChange => ({ kind: 'Revoke', role, permission })),
  ];
}

/** Whether the change removes or narrows any present permission. */
export function withdrawsAccess(wanted: readonly Permission[], present: readonly Permission[]): boolean {
  const wantedAccess = accessByRange(wanted);
  return present.some((permission) => {
    const access = wantedAccess.get(rangeOf(permission));
    return access !== permission.access && access !== 'ReadWrite';
  });
}

function permissionOf({ prefix, key, access }: UserPermission): Permission {
  if (prefix === undefined) return { access, key: Buffer.from(key ?? '').toString('base64'), end: null };
  if (prefix === '') return { access, key: FIRST_KEY.toString('base64'), end: NO_END.toString('base64') };
  const first = Buffer.from(prefix);
  const end = Buffer.from(first);
  // UTF-8 never contains 0xff, so this cannot overflow.
  end[end.length - 1]! += 1;
  return { access, key: first.toString('base64'), end: end.toString('base64') };
}

function accessByRange(permissions: readonly Permission[]): ReadonlyMap<string, Permission['access']> {
  return new Map(permissions.map((permission) => [rangeOf(permission), permission.access]));
}

function rangeOf({ key, end }: Permission): string {
  return `${key} ${end}`;
}
