/** Restricts the writes of a reconciliation to the period in which this process is guaranteed to be the leader. */

import type { Clock } from '../../platform/runtime/clock.ts';
import { KubeError } from '../kube/errors.ts';
import type { Leadership } from '../kube/types.ts';

export type LeaseDeadline = {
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
 * Reads the Lease's validity at each write, so that a slow reconciliation completes while the Lease is being renewed. A
 * decision from before a lost Lease is never written, because a lost `Leadership` is never regained.
 */
export function leaseDeadlineOf(leadership: Leadership, clock: Pick<Clock, 'nowMs'>): LeaseDeadline {
  return {
    get options() {
      return { notAfterMs: leadership.validUntilMs };
    },
    check: (what) => {
      if (clock.nowMs() >= leadership.validUntilMs)
        throw new KubeError('TooLate', `${what}: not sent, because the operator's leader lease may have expired`);
    },
  };
}
