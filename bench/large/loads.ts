/** All large loads, in execution order. The loads that need many keys run consecutively on one store. */
import type { Load } from './load.ts';
import { compaction } from './loads/compaction.ts';
import { connections } from './loads/connections.ts';
import { deletePrefix, deletePrefixInSmallContainer } from './loads/delete-prefix.ts';
import { farMembers } from './loads/far-members.ts';
import { fill } from './loads/fill.ts';
import { firstReads } from './loads/first-reads.ts';
import { join } from './loads/join.ts';
import { largeValues } from './loads/large-values.ts';
import { leases } from './loads/leases.ts';
import { limits } from './loads/limits.ts';
import { listedPrefixes } from './loads/listed-prefixes.ts';
import { overwrites } from './loads/overwrites.ts';
import { pages } from './loads/pages.ts';
import { restart } from './loads/restart.ts';
import { restartAll } from './loads/restart-all.ts';
import { watches } from './loads/watches.ts';
import { manyWatchesReturn, watchesReturn } from './loads/watches-return.ts';

export const largeLoads: readonly Load[] = [
  fill,
  restart,
  firstReads,
  pages,
  // The following loads modify the keys.
  compaction,
  join,
  deletePrefixInSmallContainer,
  deletePrefix,
  overwrites,
  watchesReturn,
  manyWatchesReturn,
  leases,
  largeValues,
  listedPrefixes,
  restartAll,
  farMembers,
  watches,
  connections,
  limits,
];
