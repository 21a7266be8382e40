/** How commands reach the users and roles of a cluster, and read the rights of a role. */
import { AuthApi } from '../client/auth-api.ts';
import { type ConnectionOptions, clientOptions } from './connection.ts';
import type { GrantedKeys } from './granted-keys.ts';

export async function connectToUsers(options: ConnectionOptions): Promise<AuthApi> {
  return new AuthApi(await clientOptions(options));
}

export type Permission = GrantedKeys & { readonly right: 'read' | 'write' | 'readwrite' };

type PermissionMessage = GrantedKeys & { readonly permType?: 'WRITE' | 'READWRITE' };

/** Everything: a range from the first key there can be, without an end. */
const ALL_KEYS: GrantedKeys = { key: 'AA==', range_end: 'AA==' };

export async function permissionsOf(users: AuthApi, role: string): Promise<Permission[]> {
  // A user may have the role root before anybody has added a role of this name.
  if (role === 'root') return [{ right: 'readwrite', ...ALL_KEYS }];
  const { perm = [] } = await users.read<{ perm?: PermissionMessage[] }>('role/get', { role });
  return perm.map(({ permType = 'READ', ...keys }) => ({
    right: permType.toLowerCase() as Permission['right'],
    ...keys,
  }));
}
