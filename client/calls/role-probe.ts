/**
 * A member of 0.13.0 serves a read that asks for the primary even if it belongs to a standby. The client therefore
 * reads such a member's status first, at most once per second.
 */
import type { ApiStatus } from '../api/status.ts';
import { refusalOfState } from './primary.ts';
import { type Failure, failureOfResponse, isTokenRefused } from './retry.ts';

/** A primary needs a switchover and the start of a failback to become a standby. */
const VALID_MS = 1_000;

type ReadStatus = () => Promise<{ readonly value: Partial<ApiStatus> } | Failure>;

/** Every member forbids caching, and a member that has checked the role says that its response depends on `Accept`. */
export function hasIgnoredRole({ headers }: Response): boolean {
  return /no-store/.test(headers.get('cache-control') ?? '') && !/\baccept\b(?!-)/i.test(headers.get('vary') ?? '');
}

export class RoleProbe {
  readonly #endpoint: string;
  #last: { readonly askedAtMs: number; readonly failure: Promise<Failure | null> } | null = null;

  constructor(endpoint: string) {
    this.#endpoint = endpoint;
  }

  /** Resolves with null if the read may be sent. Concurrent reads share one request. */
  check(readStatus: ReadStatus): Promise<Failure | null> {
    const askedAtMs = performance.now();
    if (this.#last === null || askedAtMs - this.#last.askedAtMs >= VALID_MS)
      this.#last = { askedAtMs, failure: this.#ask(readStatus) };
    return this.#last.failure;
  }

  async #ask(readStatus: ReadStatus): Promise<Failure | null> {
    const result = await readStatus();
    if ('error' in result) {
      // A proxy may pass only the routes for keys.
      if (result.certainty === 'Final' && !isTokenRefused(result.error)) return null;
      this.#last = null;
      return result;
    }
    const { revision, following, replication } = result.value;
    // The member refuses the read itself: it has no state yet, or knows its successor.
    const refusesItself = revision === undefined || replication?.replaced === true;
    const state = replication?.state ?? (following === undefined ? 'Primary' : 'Following');
    const refusal = refusesItself ? null : refusalOfState(this.#endpoint, state);
    // Only a primary's role is reused, so that a promotion takes effect at once.
    if (refusesItself || refusal !== null) this.#last = null;
    return refusal && failureOfResponse(refusal, null);
  }
}
