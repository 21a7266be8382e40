/** The `permission_denied` errors, which name the user, the missing permission and the keys. */

import { RequestError } from '../../../platform/runtime/request-error.ts';
import { type Need, textOfPrefix } from '../../store/cluster/index.ts';
import { coversAllKeys, isOpenEnded, prefixOf } from '../../store/keys/index.ts';
import type { Keys, LeaseId } from '../../store/types.ts';

/** A key can be as large as a request, so errors show only its start. */
const MAX_SHOWN_CHARACTERS = 200;

export function rootRequired(user: string): RequestError {
  return new RequestError('permission_denied', `user '${user}' does not have the root role, which this call requires`);
}

export function permissionDenied(
  user: string,
  permission: Need['right'],
  keys: string,
  isUserReadOnly: boolean,
): RequestError {
  return new RequestError(
    'permission_denied',
    `user '${user}' lacks ${permission.toLowerCase()} permission on ${keys}`,
    permission === 'Write' && isUserReadOnly ? { is_user_read_only: true } : {},
  );
}

/** Describes keys that the request itself named. */
export function describeKeys(keys: Keys): string {
  if (keys.rangeEnd === null) return `key ${quoted(keys.key)}`;
  if (coversAllKeys(keys)) return 'the whole keyspace';
  const prefix = prefixOf(keys);
  if (prefix !== null) return `prefix ${quoted(prefix)}`;
  return `the range from ${quoted(keys.key)} to ${isOpenEnded(keys) ? 'the last key' : quoted(keys.rangeEnd)}`;
}

/** Describes a key of a lease without revealing it. `lease` is null when the request lists all leases. */
export function describeAttachedKey(lease: LeaseId | null): string {
  return `a key attached to ${lease === null ? 'one of the leases' : `lease ${lease}`}`;
}

function quoted(key: Buffer): string {
  const text = textOfPrefix(key);
  return `'${text.length > MAX_SHOWN_CHARACTERS ? `${text.slice(0, MAX_SHOWN_CHARACTERS).toWellFormed()}…` : text}'`;
}
