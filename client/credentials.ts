/**
 * The token that a client shows to the members. A user's is void once the user was changed, and may end by time, so
 * another one is fetched when a member refuses the present one: once, for however many calls.
 */
import { checkArgument, text } from './arguments.ts';
import { QuorateError } from './errors.ts';
import { isTokenRefused } from './retry.ts';
import { waitFor } from './wait.ts';

/** A token; null shows none. */
export type Token = string | null;

export class Credentials {
  readonly #fetch: () => Promise<Token>;
  readonly #first: Promise<Token> | null;
  readonly #hindrance: () => QuorateError | null;
  #token: Promise<Token> | null;

  /**
   * @param first what to show until a member refuses it; null to fetch a token at once
   * @param hindrance what keeps the token that is being fetched from coming; null when nothing is known
   */
  constructor(
    fetch: () => Promise<Token>,
    first: Promise<Token> | null = null,
    hindrance: () => QuorateError | null = () => null,
  ) {
    this.#hindrance = hindrance;
    this.#fetch = fetch;
    this.#first = first;
    this.#token = first;
  }

  /** Makes a call with the present token, and once again with another one where that is refused. */
  async showTo<T>(call: (token: Token) => Promise<T>, deadlineMs: number, signal: AbortSignal | undefined): Promise<T> {
    for (let isAgain = false; ; isAgain = true) {
      const token = this.#present();
      const shown = await waitFor(token, deadlineMs - performance.now(), () => tooLate(this.#hindrance()), signal);
      try {
        return await call(shown);
      } catch (error) {
        // Without a token, an administrative call is judged by the client certificate, which need not be an administrator's.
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

  /** Other calls that were refused with this token may have had another one fetched already, which stays. */
  #forget(token: Promise<Token>): void {
    if (this.#token === token) this.#token = null;
  }
}

/** Takes the tokens from a function of the program. */
export function tokensFrom(give: () => string | Promise<string>): Credentials {
  return new Credentials(async () => {
    const token = await give();
    checkArgument('the result of the token function', token, text);
    return token;
  });
}

function tooLate(hindrance: QuorateError | null): QuorateError {
  const message = 'timed out while waiting for an authentication token';
  if (hindrance === null) return new QuorateError('unreachable', message);
  const { code, status } = hindrance;
  return new QuorateError(code, `${message}: ${hindrance.message}`, { status, cause: hindrance });
}
