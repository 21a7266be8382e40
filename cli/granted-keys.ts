/**
 * Converts the key range of a permission between command-line arguments and the API's base64 form. A range end of one
 * zero byte means no upper bound.
 */
import { isUtf8 } from 'node:buffer';
import { UserError } from '../platform/text/user-error.ts';

export type GrantedKeys = { readonly key: string; readonly range_end?: string };
export type KeysOptions = { prefix?: true; fromKey?: true };

const ZERO = Buffer.alloc(1);

/** @param end the exclusive end of the range */
export function grantedKeys(key: string, end: string | undefined, { prefix, fromKey }: KeysOptions): GrantedKeys {
  if ([end, prefix, fromKey].filter((one) => one !== undefined).length > 1)
    throw new UserError('specify only one of END, --prefix and --from-key', 2);
  // Keys are never empty, so the lowest key is one zero byte.
  const first = key === '' && (prefix || fromKey) ? ZERO : Buffer.from(key);
  if (first.length === 0) throw new UserError("the key is empty; for all keys use '' --prefix", 2);
  if (end !== undefined && Buffer.from(end).compare(first) <= 0)
    throw new UserError(`the range is empty: '${end}' must sort after '${key}'`, 2);
  const last = prefix && key !== '' ? endOfPrefix(first) : prefix || fromKey ? ZERO : Buffer.from(end ?? '');
  return { key: first.toString('base64'), ...(last.length === 0 ? {} : { range_end: last.toString('base64') }) };
}

/** Formats the range as arguments that can be pasted into `role revoke-permission`. */
export function describeKeys({ key, range_end }: GrantedKeys): string {
  const first = Buffer.from(key, 'base64');
  if (range_end === undefined) return formatKey(first);
  const end = Buffer.from(range_end, 'base64');
  if (!end.equals(ZERO))
    return end.equals(endOfPrefix(first)) ? `${formatKey(first)} --prefix` : `${formatKey(first)} ${formatKey(end)}`;
  return first.length === 0 || first.equals(ZERO) ? "'' --prefix" : `${formatKey(first)} --from-key`;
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
