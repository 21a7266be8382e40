/**
 * The seeds that have found a fault in the product for which no scripted test exists yet. Any change to a simulation or
 * to the simulated code can make a seed miss its fault, so delete the seed once that test exists.
 */
import type { Subject } from './batch.ts';

type FailedSeed = { readonly subject: Subject; readonly seed: number; readonly fault: string };

export const failedSeeds: readonly FailedSeed[] = [
  { subject: 'Members', seed: 20141, fault: 'A learner never got in sync. The cause is unknown.' },
];
