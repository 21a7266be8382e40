/** Implements `Users` with etcd's JSON gateway (`/v3/auth/`), and quotas with the HTTP API. */

import type { ApiPrefixLimits } from '../../client/api/quotas.ts';
import { Client } from '../../client/client.ts';
import { QuorateError } from '../../client/errors.ts';
import { AuthApi } from '../../client/gateway/auth-api.ts';
import type { ClientOptions } from '../../client/options.ts';
import type { Fetch } from './connections.ts';
import { CALL_LIMITS, type PodLimits, podFetch, type Send, USER_LIST_LIMITS } from './pod-fetch.ts';
import { type Permission, type PrefixQuota, ROOT, type StoredUsers, type UserChange, type Users } from './users.ts';

/** The number of users or roles that are read concurrently. */
const CONCURRENT_READS = 16;

const permTypes = { Read: 'READ', Write: 'WRITE', ReadWrite: 'READWRITE' } as const;

/** The gateway omits zero values: the type READ, and the range end of a single key. */
type PermissionMessage = { readonly permType?: string; readonly key: string; readonly range_end?: string };

/** Run one operation at a time. Each gets new limits, but they share the clients, which remember a working member. */
export function httpUsers(options: Omit<ClientOptions, 'fetch'> & { readonly fetch?: Send | undefined }): Users {
  let limitedFetch: Fetch;
  const users = connect({ ...options, fetch: (url, init) => limitedFetch(url, init) });
  const within = (limits: PodLimits): Users => {
    limitedFetch = podFetch(options.fetch ?? fetch, limits);
    return users;
  };
  return {
    read: (prefix) => within(USER_LIST_LIMITS).read(prefix),
    change: (change) => within(CALL_LIMITS).change(change),
    checkPassword: (name, password) => within(CALL_LIMITS).checkPassword(name, password),
    setAuthentication: (isEnabled) => within(USER_LIST_LIMITS).setAuthentication(isEnabled),
  };
}

function connect(options: ClientOptions): Users {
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
      const hasPrefix = (name: string): boolean => name.startsWith(prefix);
      return {
        isAuthEnabled: enabled,
        users: await mapOf(users.filter(hasPrefix), rolesOf),
        roles: await mapOf(roles.filter(hasPrefix), permissionsOf),
        limits: await readQuotas(client),
      };
    },
    change: async (change) => {
      if (change.kind === 'SetLimit') await client.setLimit(change.limit.prefix, messageOfLimit(change.limit));
      else if (change.kind === 'RemoveLimit') await client.removeLimit(change.prefix);
      else await auth.change(...requestOf(change));
    },
    checkPassword: async (name, password) => {
      try {
        await auth.read('authenticate', { name, password });
        return true;
      } catch (error) {
        if (error instanceof QuorateError && error.code === 'unauthenticated') return false;
        throw error;
      }
    },
    setAuthentication: async (isEnabled) => {
      if (isEnabled) {
        const { users = [] } = await auth.read<{ users?: string[] }>('user/list', {});
        if (!users.includes(ROOT)) await auth.change('user/add', { name: ROOT, ...passwordFields(null) });
        if (!(await rolesOf(ROOT)).includes(ROOT)) await auth.change('user/grant', { user: ROOT, role: ROOT });
      }
      await auth.setEnabled(isEnabled);
    },
  };
}

async function readQuotas(client: Client): Promise<readonly PrefixQuota[]> {
  return (await client.limits()).flatMap(
    ({ prefix, keys = null, bytes = null, writes_per_second: writesPerSecond = null }) =>
      prefix === undefined ? [] : { prefix, keys, bytes, writesPerSecond },
  );
}

async function mapOf<T>(names: readonly string[], read: (name: string) => Promise<T>): Promise<Map<string, T>> {
  const found = new Map<string, T>();
  for (let from = 0; from < names.length; from += CONCURRENT_READS) {
    const batch = names.slice(from, from + CONCURRENT_READS);
    const values = await Promise.all(batch.map(read));
    for (const [index, name] of batch.entries()) found.set(name, values[index]!);
  }
  return found;
}

function messageOfLimit({ keys, bytes, writesPerSecond }: PrefixQuota): ApiPrefixLimits {
  return {
    ...(keys === null ? {} : { keys }),
    ...(bytes === null ? {} : { bytes }),
    ...(writesPerSecond === null ? {} : { writes_per_second: writesPerSecond }),
  };
}

type AuthChange = Exclude<UserChange, { readonly kind: 'SetLimit' | 'RemoveLimit' }>;

function requestOf(change: AuthChange): readonly [call: string, body: object] {
  switch (change.kind) {
    case 'AddRole':
      return ['role/add', { name: change.role }];
    case 'DeleteRole':
      return ['role/delete', { role: change.role }];
    case 'Grant': {
      const { access, ...keys } = change.permission;
      return ['role/grant', { name: change.role, perm: { permType: permTypes[access], ...messageOf(keys) } }];
    }
    case 'Revoke':
      return ['role/revoke', { role: change.role, ...messageOf(change.permission) }];
    case 'AddUser':
      return ['user/add', { name: change.user, ...passwordFields(change.password) }];
    case 'SetPassword':
      return ['user/changepw', { name: change.user, password: change.password }];
    case 'GiveRole':
      return ['user/grant', { user: change.user, role: change.role }];
    case 'DeleteUser':
      return ['user/delete', { name: change.user }];
  }
}

function passwordFields(password: string | null): object {
  return password === null ? { options: { no_password: true } } : { password };
}

function messageOf({ key, end }: Pick<Permission, 'key' | 'end'>): PermissionMessage {
  return end === null ? { key } : { key, range_end: end };
}

function permissionOf({ permType = permTypes.Read, key, range_end: end }: PermissionMessage): Permission {
  const access = (Object.keys(permTypes) as (keyof typeof permTypes)[]).find((one) => permTypes[one] === permType);
  return { access: access ?? 'Read', key, end: end ?? null };
}
