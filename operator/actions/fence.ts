/** Restricts the writes of a reconciliation to the period in which this process is guaranteed to be the leader. */

import type { Clock } from '../../node/runtime/clock.ts';
import { KubeError } from '../kube/errors.ts';
import type { Leadership } from '../kube/types.ts';

export type Fence = {
  /** Options to spread into every Kubernetes API write. */
  readonly options: { readonly notAfterMs: number };
  /**
   * Checks that the lease is still valid. Call it before every request to a member.
   *
   * @throws KubeError `TooLate`
   */
  check(what: string): void;
};

/**
 * Creates the fence for one reconciliation. Its deadline is fixed: if this process loses leadership and regains it,
 * decisions from before the loss still cannot be written.
 */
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
