/**
 * Converts the key range of a permission between command-line arguments and the API's base64 form. A range end of one
 * zero byte means no upper bound.
 */
import { isUtf8 } from 'node:buffer';
import { UserError } from '../platform/text/user-error.ts';
import { type SelectionFlags, selectKeysToChange } from './arguments/keys.ts';

export type GrantedKeys = { readonly key: string; readonly range_end?: string };
export type KeysOptions = SelectionFlags & { readonly fromKey?: true };

const ZERO = Buffer.alloc(1);

/** Keys are never empty, so the lowest key is one zero byte. */
export const ALL_KEYS: GrantedKeys = encode(ZERO, ZERO);

/** @param end the exclusive end of the range */
export function grantedKeys(name: string | undefined, end: string | undefined, options: KeysOptions): GrantedKeys {
  const { prefix, fromKey, all } = options;
  if ([end, prefix, fromKey].filter((one) => one !== undefined).length > 1)
    throw new UserError('specify only one of END, --prefix and --from-key', 2);
  const { key } = selectKeysToChange(name, options);
  if (all) return ALL_KEYS;
  const first = Buffer.from(key);
  if (prefix) return encode(first, endOfPrefix(first));
  if (fromKey) return encode(first, ZERO);
  if (end === undefined) return { key: first.toString('base64') };
  if (Buffer.from(end).compare(first) <= 0)
    throw new UserError(`the range is empty: '${end}' must sort after '${key}'`, 2);
  return encode(first, Buffer.from(end));
}

/** A revocation removes only the permission for exactly these keys, so etcdctl's `'' --prefix` widens nothing. */
export function revokedKeys(name: string | undefined, end: string | undefined, options: KeysOptions): GrantedKeys {
  const isAll = name === '' && end === undefined && (options.prefix ?? options.fromKey);
  return isAll ? ALL_KEYS : grantedKeys(name, end, options);
}

function encode(first: Buffer, end: Buffer): GrantedKeys {
  return { key: first.toString('base64'), range_end: end.toString('base64') };
}

/** Formats the range as arguments that can be pasted into `role revoke-permission`. */
export function describeKeys({ key, range_end }: GrantedKeys): string {
  const first = Buffer.from(key, 'base64');
  if (range_end === undefined) return formatKey(first);
  const end = Buffer.from(range_end, 'base64');
  if (!end.equals(ZERO))
    return end.equals(endOfPrefix(first)) ? `${formatKey(first)} --prefix` : `${formatKey(first)} ${formatKey(end)}`;
  return first.length === 0 || first.equals(ZERO) ? '--all' : `${formatKey(first)} --from-key`;
}

/** The first key after all keys with this prefix. UTF-8 never contains the byte 0xff. */
function endOfPrefix(prefix: Buffer): Buffer {
  const end = Buffer.from(prefix);
  end[end.length - 1]! += 1;
  return end;
}

function formatKey(key: Buffer): string {
  return isUtf8(key) ? key.toString() : `base64:${key.toString('base64')}`;
}
