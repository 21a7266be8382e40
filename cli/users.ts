/** Connects to the auth API, and reads the permissions of roles. */
import { AuthApi } from '../client/gateway/auth-api.ts';
import { type ConnectionOptions, clientOptions } from './connection.ts';
import { ALL_KEYS, type GrantedKeys } from './granted-keys.ts';
import { warnIfUnknown } from './unknown-outcome.ts';

class AdvisingAuthApi extends AuthApi {
  override change(call: string, body: object): Promise<void> {
    const advice = 'the change may have been applied: check with quorate user list, role list or auth status';
    return warnIfUnknown(advice, () => super.change(call, body));
  }
}

export async function connectToUsers(options: ConnectionOptions): Promise<AuthApi> {
  return new AdvisingAuthApi(await clientOptions(options));
}

export type Permission = GrantedKeys & { readonly right: 'read' | 'write' | 'readwrite' };

type PermissionMessage = GrantedKeys & { readonly permType?: 'WRITE' | 'READWRITE' };

export async function permissionsOf(users: AuthApi, role: string): Promise<Permission[]> {
  // The root role can be granted without being created.
  if (role === 'root') return [{ right: 'readwrite', ...ALL_KEYS }];
  const { perm = [] } = await users.read<{ perm?: PermissionMessage[] }>('role/get', { role });
  return perm.map(({ permType = 'READ', ...keys }) => ({
    right: permType.toLowerCase() as Permission['right'],
    ...keys,
  }));
}
