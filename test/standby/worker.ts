/** A process that simulates standby clusters. */
import { serveSeeds } from '../simulation/serve-seeds.ts';
import { simulateStandby } from './simulate.ts';

serveSeeds(async (seed) => {
  const { failure, counts } = await simulateStandby(seed);
  return { seed, failure, counts: Object.fromEntries(counts) };
});
