/** Per-prefix quotas. Prefixes cannot be nested, so a key has at most one quota and a rejection is unambiguous. */
import { isUtf8 } from 'node:buffer';
import { failed } from '../commands/errors.ts';
import type { Failed, PrefixQuota } from '../commands/types.ts';

/** Limited because each quota adds several metric series on every member. */
const MAX_QUOTAS = 1000;
export const MAX_PREFIX_BYTES = 1024;

/** Adds a quota, replacing any existing quota of the same prefix. */
export function withQuota(limits: readonly PrefixQuota[], limit: PrefixQuota): readonly PrefixQuota[] | Failed {
  const { prefix } = limit;
  const others = limits.filter((one) => !one.prefix.equals(prefix));
  if (isUnlimited(limit)) return others;
  const near = others.find((one) => startsWith(one.prefix, prefix) || startsWith(prefix, one.prefix));
  if (near !== undefined) {
    const [one, other] = [prefix, near.prefix].map(textOfPrefix);
    return failed(
      'invalid_request',
      `'${one}' and '${other}' overlap, and a key can have only one quota: remove the existing quota first`,
    );
  }
  if (others.length >= MAX_QUOTAS)
    return failed('invalid_request', `the cluster already has the maximum of ${MAX_QUOTAS} quotas`);
  return [...others, limit].sort((a, b) => a.prefix.compare(b.prefix));
}

/** Formats a prefix for display: as text if it is valid UTF-8, otherwise in base64. */
export function textOfPrefix(prefix: Buffer): string {
  return isUtf8(prefix) ? prefix.toString() : `base64:${prefix.toString('base64')}`;
}

function isUnlimited({ keys, bytes, writesPerSecond }: PrefixQuota): boolean {
  return keys === null && bytes === null && writesPerSecond === null;
}

function startsWith(bytes: Buffer, prefix: Buffer): boolean {
  return bytes.subarray(0, prefix.length).equals(prefix);
}
