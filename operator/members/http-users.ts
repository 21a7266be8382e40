/** Implements `Users` by the calls of etcd's API about them, as JSON: `/v3/auth/`. Limits, which etcd has not, are the client's. */
import { AuthApi } from '../../client/auth-api.ts';
import { Client } from '../../client/client.ts';
import { QuorateError } from '../../client/errors.ts';
import type { ClientOptions } from '../../client/options.ts';
import type { ApiPrefixLimits } from '../../client/types.ts';
import type { Permission, PrefixLimit, StoredUsers, UserChange, Users } from './users.ts';

const ROOT = 'root';
/** How many users or roles are asked for at once. */
const AT_ONCE = 16;

const rights = { Read: 'READ', Write: 'WRITE', ReadWrite: 'READWRITE' } as const;

/** A permission as the API has it, which leaves out what is zero: the right to read, and the end of a single key. */
type PermissionMessage = { readonly permType?: string; readonly key: string; readonly range_end?: string };

export function httpUsers(options: ClientOptions): Users {
  const auth = new AuthApi(options);
  const client = new Client(options);
  const rolesOf = async (name: string): Promise<readonly string[]> =>
    (await auth.read<{ roles?: string[] }>('user/get', { name })).roles ?? [];
  const permissionsOf = async (role: string): Promise<readonly Permission[]> =>
    ((await auth.read<{ perm?: PermissionMessage[] }>('role/get', { role })).perm ?? []).map(permissionOf);

  return {
    read: async (prefix): Promise<StoredUsers> => {
      const { enabled = false } = await auth.read<{ enabled?: boolean }>('status', {});
      const { users = [] } = await auth.read<{ users?: string[] }>('user/list', {});
      const { roles = [] } = await auth.read<{ roles?: string[] }>('role/list', {});
      const isAsked = (name: string): boolean => name.startsWith(prefix);
      return {
        isAuthEnabled: enabled,
        users: await mapOf(users.filter(isAsked), rolesOf),
        roles: await mapOf(roles.filter(isAsked), permissionsOf),
        limits: await readLimits(client),
      };
    },
    change: async (change) => {
      if (change.kind === 'SetLimit') await client.setLimit(change.limit.prefix, messageOfLimit(change.limit));
      else if (change.kind === 'RemoveLimit') await client.removeLimit(change.prefix);
      else await auth.change(...requestOf(change));
    },
    setAuthentication: async (isEnabled) => {
      if (isEnabled) {
        const { users = [] } = await auth.read<{ users?: string[] }>('user/list', {});
        if (!users.includes(ROOT)) await auth.change('user/add', { name: ROOT, ...secretOf(null) });
        if (!(await rolesOf(ROOT)).includes(ROOT)) await auth.change('user/grant', { user: ROOT, role: ROOT });
      }
      await auth.setEnabled(isEnabled);
    },
  };
}

async function readLimits(client: Client): Promise<readonly PrefixLimit[] | null> {
  try {
    return (await client.limits()).flatMap(
      ({ prefix, keys = null, bytes = null, writes_per_second: writesPerSecond = null }) =>
        prefix === undefined ? [] : { prefix, keys, bytes, writesPerSecond },
    );
  } catch (error) {
    if (error instanceof QuorateError && error.code === 'not_found') return null;
    throw error;
  }
}

async function mapOf<T>(names: readonly string[], read: (name: string) => Promise<T>): Promise<Map<string, T>> {
  const found = new Map<string, T>();
  for (let from = 0; from < names.length; from += AT_ONCE) {
    const some = names.slice(from, from + AT_ONCE);
    const values = await Promise.all(some.map(read));
    for (const [index, name] of some.entries()) found.set(name, values[index]!);
  }
  return found;
}

function messageOfLimit({ keys, bytes, writesPerSecond }: PrefixLimit): ApiPrefixLimits {
  return {
    ...(keys === null ? {} : { keys }),
    ...(bytes === null ? {} : { bytes }),
    ...(writesPerSecond === null ? {} : { writes_per_second: writesPerSecond }),
  };
}

type ChangeOfUsers = Exclude<UserChange, { readonly kind: 'SetLimit' | 'RemoveLimit' }>;

function requestOf(change: ChangeOfUsers): readonly [call: string, body: object] {
  switch (change.kind) {
    case 'AddRole':
      return ['role/add', { name: change.role }];
    case 'DeleteRole':
      return ['role/delete', { role: change.role }];
    case 'Grant': {
      const { access, ...keys } = change.permission;
      return ['role/grant', { name: change.role, perm: { permType: rights[access], ...messageOf(keys) } }];
    }
    case 'Revoke':
      return ['role/revoke', { role: change.role, ...messageOf(change.permission) }];
    case 'AddUser':
      return ['user/add', { name: change.user, ...secretOf(change.password) }];
    case 'GiveRole':
      return ['user/grant', { user: change.user, role: change.role }];
    case 'DeleteUser':
      return ['user/delete', { name: change.user }];
  }
}

function secretOf(password: string | null): object {
  return password === null ? { options: { no_password: true } } : { password };
}

function messageOf({ key, end }: Pick<Permission, 'key' | 'end'>): PermissionMessage {
  return end === null ? { key } : { key, range_end: end };
}

function permissionOf({ permType = rights.Read, key, range_end: end }: PermissionMessage): Permission {
  const access = (Object.keys(rights) as (keyof typeof rights)[]).find((right) => rights[right] === permType);
  return { access: access ?? 'Read', key, end: end ?? null };
}
