import type { KeyValue } from '../keys/key-value.ts';

/**
 * Returns the name of the lock or election in whose queue this key is an entry, or null. An entry is named after its
 * lease: in decimal by this client, in hexadecimal by etcd's clients.
 */
export function lockNameOf({ key, lease }: Pick<KeyValue, 'key' | 'lease'>): string | null {
  const slashAt = key.lastIndexOf('/');
  if (lease === null || slashAt < 0) return null;
  const own = key.slice(slashAt + 1);
  return own === lease || own === BigInt(lease).toString(16) ? key.slice(0, slashAt) : null;
}
