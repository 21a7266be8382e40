/**
 * Lets a member that is about to stop say so first: it is no longer ready, so that a Service sends nobody new, and each
 * answer closes its connection, so that its clients go elsewhere between two requests and lose none.
 */
import type { ApiReadiness } from '../../client/types.ts';

/**
 * How long the announcement of a stop of all members holds. That stop follows within seconds or not at all; then every
 * stop waits for the quorum again.
 */
const STOP_TOGETHER_MS = 60_000;

export class Drain {
  #asked = 0;
  #togetherUntilMs = Number.NEGATIVE_INFINITY;

  get isOn(): boolean {
    return this.#asked > 0;
  }

  /** Whether an administrator is stopping all members: there is no quorum to wait for then. */
  get isTogether(): boolean {
    return performance.now() < this.#togetherUntilMs;
  }

  stopTogether(): void {
    this.#togetherUntilMs = performance.now() + STOP_TOGETHER_MS;
  }

  /** Announces a stop. Returns a function that takes this back, for a stop that did not come. */
  begin(): () => void {
    this.#asked += 1;
    let isOver = false;
    return () => {
      if (!isOver) this.#asked -= 1;
      isOver = true;
    };
  }

  readiness(ofMember: ApiReadiness): ApiReadiness {
    if (!this.isOn) return ofMember;
    const stopping = { name: 'stopping', ok: false, message: 'this member is shutting down' };
    return { ready: false, checks: [...ofMember.checks, stopping] };
  }
}
