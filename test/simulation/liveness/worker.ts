/** A process that simulates whole members in the liveness mode. */
import { serveSeeds } from '../serve-seeds.ts';
import { simulate } from '../simulate.ts';

serveSeeds(async (seed) => {
  const { failure, counts } = await simulate(seed, null, 'Liveness');
  return { seed, failure, counts: Object.fromEntries(counts) };
});
