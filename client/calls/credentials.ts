/**
 * Manages the client's token. A token can expire, and it becomes invalid when its user is modified. When a member
 * rejects the token, all concurrent calls share one request for a new token.
 */
import { PLACEHOLDER_TOKEN } from '../api/placeholder-token.ts';
import { checkArgument, text } from '../arguments.ts';
import { AuthChangingError, QuorateError } from '../errors.ts';
import { waitFor, waitMs } from '../wait.ts';
import type { CallBudget } from './call-budget.ts';
import { backoffMs, type FailureListener, isTokenRefused } from './retry.ts';

/** Receives a failed attempt of a login, and whether the login has now tried every endpoint. */
export type LoginFailureListener = (error: QuorateError, hasTriedAll: boolean) => void;
type FetchToken = (onFailure: LoginFailureListener, signal: AbortSignal) => Promise<string>;
/** `delayCause` returns the error that is delaying the current login, or null if none is known. */
type Login = { readonly delayCause: () => QuorateError | null };
export type RunningCall = {
  readonly budget: CallBudget;
  readonly signal: AbortSignal | undefined;
  readonly onFailure: FailureListener | undefined;
  readonly isEstablished: boolean;
};

export class Credentials {
  readonly #fetch: FetchToken;
  /** The token to use until a member rejects it; null to fetch one immediately. */
  readonly #first: Promise<string> | null;
  readonly #login: Login | null;
  readonly #waitingCalls = new Set<RunningCall>();
  #token: Promise<string> | null;

  /** @param login null if the application supplies the tokens */
  constructor(fetch: FetchToken, login: Login | null = null) {
    this.#fetch = fetch;
    this.#login = login;
    this.#first = login === null ? null : Promise.resolve(PLACEHOLDER_TOKEN);
    this.#token = this.#first;
  }

  /**
   * Makes a call with the current token, and retries once with a new token if it is rejected. A change to any user or
   * role outdates every JWT, possibly also the new one. So that rejection is retried for as long as new tokens arrive.
   */
  async showTo<T>(call: (token: string) => Promise<T>, running: RunningCall): Promise<T> {
    let rejected: string | null = null;
    for (let retries = 0; ; retries++) {
      const token = this.#present();
      const shown = await this.#waitForToken(token, running);
      try {
        return await call(shown);
      } catch (error) {
        if (!(error instanceof QuorateError)) throw error;
        const hasNewTokens = this.#login !== null || shown !== rejected;
        // The primary and the other cluster each need their own login.
        const mayLogIn = retries < (running.budget.hasMetOtherCluster ? 2 : 1);
        const mayRetry = mayLogIn ? isTokenRefused(error) : error.code === 'auth_outdated' && hasNewTokens;
        if (!mayRetry) throw error;
        rejected = shown;
        this.#forget(token);
        if (retries > 0) await backOff(error, retries - 1, running);
      }
    }
  }

  async #waitForToken(token: Promise<string>, running: RunningCall): Promise<string> {
    const { budget, signal } = running;
    this.#waitingCalls.add(running);
    try {
      return await waitFor(
        token,
        budget.deadlineAtMs - performance.now(),
        () => tooLate(this.#login?.delayCause() ?? null),
        signal,
      );
    } finally {
      this.#waitingCalls.delete(running);
    }
  }

  #present(): Promise<string> {
    if (this.#token === null) {
      const abandoned = new AbortController();
      const token = this.#fetch((error, hasTriedAll) => {
        for (const { onFailure } of this.#waitingCalls) onFailure?.(error);
        // The login must get past a hung member, or calls with a short timeout would never get a token.
        if (this.#waitingCalls.size > 0 || !hasTriedAll) return;
        // Retries that no call waits for would keep a stopping process alive.
        this.#token = this.#first;
        abandoned.abort(error);
      }, abandoned.signal);
      token.catch(() => {
        this.#token = this.#first;
      });
      this.#token = token;
    }
    return this.#token;
  }

  /** Discards a rejected token, unless another call has already replaced it. */
  #forget(token: Promise<string>): void {
    if (this.#token === token) this.#token = null;
  }
}

/** Creates credentials that get their tokens from a user-supplied function. */
export function tokensFrom(give: () => string | Promise<string>): Credentials {
  return new Credentials(async () => {
    const token = await give();
    checkArgument('the result of the token function', token, text);
    return token;
  });
}

async function backOff(error: QuorateError, rounds: number, { budget, signal, onFailure }: RunningCall): Promise<void> {
  const delayMs = backoffMs(rounds, Math.random());
  if (performance.now() + delayMs >= budget.deadlineAtMs) throw new AuthChangingError(error);
  onFailure?.(error);
  await waitMs(delayMs, signal);
}

function tooLate(delayCause: QuorateError | null): QuorateError {
  const message = 'timed out while waiting for an authentication token';
  if (delayCause === null) return new QuorateError('unreachable', message);
  const { code, status } = delayCause;
  return new QuorateError(code, `${message}: ${delayCause.message}`, { status, cause: delayCause });
}
