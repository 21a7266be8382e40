/** The lines of `quorate status` that say whether the store fits each member's range cache. */
import type { ApiStatus } from '../client/api/status.ts';
import { linesByFact } from './members-view.ts';

const MIB = 2 ** 20;
/** Members measure slightly different sizes, which rounding merges into one line. */
const STEP_MIB = 64;

export function cacheLines(statuses: readonly Pick<ApiStatus, 'name' | 'cache'>[]): string[] {
  const facts = statuses.flatMap(({ name, cache }) => (cache === undefined ? [] : { name, fact: describe(cache) }));
  return linesByFact(facts);
}

function describe({
  capacity_bytes: capacity,
  holds_store,
  needed_bytes: needed,
}: NonNullable<ApiStatus['cache']>): string {
  if (holds_store) return 'cache holds the store';
  if (needed === undefined || needed <= capacity) return 'cache is loading';
  const neededMiB = STEP_MIB * Math.ceil(needed / MIB / STEP_MIB);
  const advice = `--cache-size ${neededMiB}MiB and a memory limit of ${limitMiBFor(neededMiB)}MiB`;
  return `cache of ${Math.floor(capacity / MIB)}MiB holds part of the store, which needs ${advice}`;
}

/** Leaves 1 GiB for the rest of the member, or as much as a cache of this size has by default. */
function limitMiBFor(cacheMiB: number): number {
  return Math.max(2 * cacheMiB, Math.min(8 * cacheMiB, cacheMiB + 1024));
}
