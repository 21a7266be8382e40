/**
 * Manages the client's token. A token can expire, and it becomes invalid when its user is modified. When a member
 * rejects the token, all concurrent calls share one request for a new token.
 */
import { checkArgument, text } from './arguments.ts';
import { QuorateError } from './errors.ts';
import { isTokenRefused } from './retry.ts';
import { waitFor } from './wait.ts';

/** A bearer token, or null to send none. */
export type Token = string | null;

export class Credentials {
  readonly #fetch: () => Promise<Token>;
  readonly #first: Promise<Token> | null;
  readonly #delayCause: () => QuorateError | null;
  #token: Promise<Token> | null;

  /**
   * @param first the token to use until a member rejects it; null to fetch one immediately
   * @param delayCause a function that returns the error that is delaying the current fetch, or null if none is known
   */
  constructor(
    fetch: () => Promise<Token>,
    first: Promise<Token> | null = null,
    delayCause: () => QuorateError | null = () => null,
  ) {
    this.#delayCause = delayCause;
    this.#fetch = fetch;
    this.#first = first;
    this.#token = first;
  }

  /** Makes a call with the current token, and retries once with a new token if it is rejected. */
  async showTo<T>(call: (token: Token) => Promise<T>, deadlineMs: number, signal: AbortSignal | undefined): Promise<T> {
    for (let isAgain = false; ; isAgain = true) {
      const token = this.#present();
      const shown = await waitFor(token, deadlineMs - performance.now(), () => tooLate(this.#delayCause()), signal);
      try {
        return await call(shown);
      } catch (error) {
        // Without a token, the member authorizes the call by the client certificate. If the certificate lacks the
        // permission, a retry with a token may still succeed.
        const isOfCertificate = shown === null && error instanceof QuorateError && error.code === 'permission_denied';
        if (isAgain || !(isTokenRefused(error) || isOfCertificate)) throw error;
        this.#forget(token);
      }
    }
  }

  #present(): Promise<Token> {
    if (this.#token === null) {
      const token = this.#fetch();
      token.catch(() => {
        this.#token = this.#first;
      });
      this.#token = token;
    }
    return this.#token;
  }

  /** Discards a rejected token, unless another call has already replaced it. */
  #forget(token: Promise<Token>): void {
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

function tooLate(delayCause: QuorateError | null): QuorateError {
  const message = 'timed out while waiting for an authentication token';
  if (delayCause === null) return new QuorateError('unreachable', message);
  const { code, status } = delayCause;
  return new QuorateError(code, `${message}: ${delayCause.message}`, { status, cause: delayCause });
}
