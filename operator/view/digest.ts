/** Derives IDs from their inputs, so a repeated decision yields the same ID. */
import { createHash } from 'node:crypto';

/** A digest of 16 hexadecimal digits, the format of a cluster ID. */
export function digest(...parts: readonly unknown[]): string {
  return createHash('sha256').update(JSON.stringify(parts)).digest('hex').slice(0, 16);
}
