/** `authpb.Permission`: a role's access to a key range, as used in calls and snapshots. */
import type { Permission, PermissionType } from '../../store/commands/index.ts';

export type PermissionMessage = { readonly permType: number; readonly key: Buffer; readonly range_end: Buffer };

/** Indexed by etcd's enum value. */
export const permissionTypes: readonly PermissionType[] = ['Read', 'Write', 'ReadWrite'];

export function permissionMessage({ right, key, rangeEnd }: Permission): PermissionMessage {
  return {
    permType: permissionTypes.indexOf(right),
    key: Buffer.from(key, 'base64'),
    range_end: Buffer.from(rangeEnd ?? '', 'base64'),
  };
}

/** Converts a permission's key range to the store's representation. */
export function permittedKeys({
  key,
  range_end: end,
}: Omit<PermissionMessage, 'permType'>): Pick<Permission, 'key' | 'rangeEnd'> {
  return { key: key.toString('base64'), rangeEnd: end.length === 0 ? null : end.toString('base64') };
}
