/** Limits every write of a pass to the time in which this operator surely is the only one that acts. */
import { KubeError } from '../kube/errors.ts';
import type { Clock, Leadership } from '../kube/types.ts';

export type Fence = {
  /** Options for each write to the Kubernetes API, to be spread into its own. */
  readonly options: { readonly notAfterMs: number };
  /**
   * Asks whether a call to a member may still be made; to be called before each of them.
   *
   * @throws KubeError `TooLate`
   */
  check(what: string): void;
};

/** Makes the fence of one pass: leadership that is won anew later is no licence for what was decided before. */
export function fenceOf(leadership: Leadership, clock: Pick<Clock, 'nowMs'>): Fence {
  const notAfterMs = leadership.validUntilMs;
  return {
    options: { notAfterMs },
    check: (what) => {
      if (clock.nowMs() >= notAfterMs)
        throw new KubeError('TooLate', `${what}: not sent, because the operator's leader lease may have expired`);
    },
  };
}
