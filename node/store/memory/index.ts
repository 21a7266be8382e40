/** The caches and counts that follow the applied entries. */

export { BloomFilter } from './bloom-filter.ts';
export type { CountedPrefix, Usage } from './counts/counted-prefix.ts';
export type { PrefixUsage } from './counts/prefix-usage.ts';
