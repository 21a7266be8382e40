/** A process that simulates the operator. */
import { serveSeeds } from '../../simulation/serve-seeds.ts';
import { SimulationFailure, simulate } from './run.ts';

serveSeeds(async (seed) => {
  try {
    return { seed, failure: null, counts: { [`steady state: ${await simulate(Number(seed))}`]: 1 } };
  } catch (error) {
    if (!(error instanceof SimulationFailure)) throw error;
    return { seed, failure: error.problem, counts: {} };
  }
});
