/**
 * The names of a RaftUser's users and roles in the cluster. The operator manages exactly the names that start with
 * `userPrefix`.
 *
 * Each password is a separate numbered user, called a login, so that the previous password can stay valid during a
 * rotation. All logins of a RaftUser share one role. All certificates of a RaftUser share one login.
 */
import { hash } from 'node:crypto';
import type { PrefixQuota } from '../members/users.ts';

export const userPrefix = 'raftuser/';

const MAX_LOGIN_NUMBER = 999_999_999;

type ObjectName = { readonly namespace: string; readonly name: string };

/**
 * The ID of a RaftUser: `NAME` in the cluster's namespace and `NAME@NAMESPACE` elsewhere. Kubernetes names cannot
 * contain `@`, so IDs never collide.
 */
export function userIdOf({ namespace, name }: ObjectName, clusterNamespace: string): string {
  return namespace === clusterNamespace ? name : `${name}@${namespace}`;
}

export function parseUserId(id: string, clusterNamespace: string): ObjectName {
  const [name = '', namespace = clusterNamespace] = id.split('@');
  return { namespace, name };
}

export const roleOf = (id: string): string => `${userPrefix}${id}`;
export const loginOf = (id: string, number: number): string => `${roleOf(id)}/${number}`;

/**
 * The name of a RaftUser's first login. Its number is derived from the UID, so that a recreated RaftUser never reuses a
 * name. This matters because certificates, open streams and restored backups identify a user by name alone.
 */
export function firstLogin(id: string, uid: string): string {
  return loginOf(id, 1 + Number.parseInt(hash('sha256', uid).slice(0, 7), 16));
}

/**
 * The name of the next login. The number wraps around at the maximum, because `ownerOf` would not recognize a larger
 * number, and the operator could never revoke that login.
 */
export function nextLogin(id: string, login: string): string {
  return loginOf(id, (loginNumber(login) % MAX_LOGIN_NUMBER) + 1);
}

export const loginNumber = (login: string): number => ownerOf(login)?.number ?? 0;

export function isLoginOf(id: string, name: string): boolean {
  const owner = ownerOf(name);
  return owner?.id === id && owner.number !== null;
}

/**
 * The name of an unused, empty role that marks a quota as set by this RaftUser. The role is needed because quotas have
 * no owner field. The name's format must never change, or the operator would no longer recognize its own quotas and
 * would never remove them.
 */
export function limitMarkerOf(id: string, { prefix, keys, bytes, writesPerSecond }: PrefixQuota): string {
  return `${limitMarkerPrefix(id)}${keys ?? '-'}/${bytes ?? '-'}/${writesPerSecond ?? '-'}/${prefix}`;
}
export const limitMarkerPrefix = (id: string): string => `${roleOf(id)}/limit/`;

/** The RaftUser ID and login number in a user or role name; null for any other name. */
export function ownerOf(name: string): { readonly id: string; readonly number: number | null } | null {
  const [, id, number] = /^raftuser\/([^/]+)(?:\/([1-9]\d{0,8}))?$/.exec(name) ?? [];
  if (id === undefined) return null;
  return { id, number: number === undefined ? null : Number(number) };
}
