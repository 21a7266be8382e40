/** The keys and users of a soak test. */

/** The large data set. Careless clients may only read it, so that it keeps its size. */
export const DATA_PREFIX = 'data/';
/** Careless clients write here. Every episode starts with new keys. */
export const SCRATCH_PREFIX = 'scratch/';
/** Only the well-behaved client writes here. */
export const CHECKED_PREFIX = 'checked/';

export const PASSWORD = 'soak';
export type User = 'root' | 'careless' | 'checked';

/** The leases that exist at the start of every episode. The first one holds the scratch keys. */
export const SCRATCH_LEASES: readonly number[] = [1, 2, 3, 4];
/** The well-behaved client's leases have the IDs from here on. */
export const FIRST_CHECKED_LEASE = 100;

export type Table = { readonly prefix: string; readonly keys: number; readonly valueBytes: number };

export function tablesOf(keys: number): readonly Table[] {
  const large = Math.ceil(keys / 20_000);
  const medium = Math.ceil(keys / 20);
  return [
    { prefix: `${DATA_PREFIX}small/`, keys: keys - medium - large, valueBytes: 20 },
    { prefix: `${DATA_PREFIX}medium/`, keys: medium, valueBytes: 1024 },
    { prefix: `${DATA_PREFIX}large/`, keys: large, valueBytes: 1 << 20 },
  ];
}

export function keyOf(prefix: string, index: number): string {
  return prefix + String(index).padStart(8, '0');
}

export function prefixEnd(prefix: string): string {
  return prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1);
}

export function prefixRange(prefix: string): { readonly key: Buffer; readonly range_end: Buffer } {
  return { key: Buffer.from(prefix), range_end: Buffer.from(prefixEnd(prefix)) };
}
