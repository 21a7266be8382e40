/**
 * Drains a member before it stops. The member reports not ready, so that Services send it no new clients, and
 * moves its existing clients (node/http2/client-mover.ts).
 */

import type { ApiReadiness } from '../../../client/api/status.ts';
import { listFailedChecks } from '../../server/health/effects.ts';
import type { Fault } from '../../server/health/policy.ts';
import { DRAINING } from '../../server/lifecycle/faults.ts';

/**
 * How long an announced shutdown of all members stays in effect. The shutdown normally follows within seconds. After
 * this time, the preStop hook returns to its normal behavior: it waits until the member can stop without quorum loss.
 */
const STOP_TOGETHER_MS = 60_000;

export class Drain {
  #asked = 0;
  #togetherUntilMs = Number.NEGATIVE_INFINITY;

  get isOn(): boolean {
    return this.#asked > 0;
  }

  /** Whether an administrator is stopping all members, in which case there is no quorum to wait for. */
  get isTogether(): boolean {
    return performance.now() < this.#togetherUntilMs;
  }

  stopTogether(): void {
    this.#togetherUntilMs = performance.now() + STOP_TOGETHER_MS;
  }

  /** Starts draining. Returns a function that cancels the drain if the member is not stopped after all. */
  begin(): () => void {
    this.#asked += 1;
    let isOver = false;
    return () => {
      if (!isOver) this.#asked -= 1;
      isOver = true;
    };
  }

  /** The member's faults, and `Draining` during a drain. */
  faults(ofMember: readonly Fault[]): readonly Fault[] {
    return this.isOn ? [DRAINING, ...ofMember] : ofMember;
  }

  readiness(ofMember: ApiReadiness): ApiReadiness {
    const failed = listFailedChecks(this.faults([]), 'ready');
    return failed.length === 0 ? ofMember : { ready: false, checks: [...ofMember.checks, ...failed] };
  }
}
