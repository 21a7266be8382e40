/** A process that simulates backups. */
import { serveSeeds } from '../simulation/serve-seeds.ts';
import { simulateBackups } from './simulate.ts';

serveSeeds(async (seed) => {
  const { failure, counts } = await simulateBackups(seed);
  return { seed, failure, counts: Object.fromEntries(counts) };
});
