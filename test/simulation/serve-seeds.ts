/** The worker side of batch.ts: simulates each seed that it receives and replies with the outcome. */
import { flushCompileCache } from 'node:module';

export type Outcome = {
  readonly seed: string;
  /** The violated invariant, or null. */
  readonly failure: string | null;
  /** How often each kind of event has occurred. */
  readonly counts: Readonly<Record<string, number>>;
};

export function serveSeeds(outcomeOf: (seed: string) => Promise<Outcome>): void {
  process.on('message', (seed: string) => {
    void outcomeOf(seed).then((outcome) => {
      // Save the compile cache for other workers before this process is killed.
      flushCompileCache();
      process.send?.(outcome);
    });
  });
  process.on('disconnect', () => process.exit());
}
