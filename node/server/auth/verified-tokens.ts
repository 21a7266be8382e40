/**
 * Caches tokens with a valid signature. Clients send the same token with every call, and verification is often more
 * expensive than the call itself.
 */

const MAX_TOKENS = 1024;

export class VerifiedTokens<Claims> {
  /** The claims of each token, oldest first. */
  readonly #claims: Map<string, Claims> = new Map();

  claimsOf(token: string): Claims | undefined {
    return this.#claims.get(token);
  }

  add(token: string, claims: Claims): void {
    if (this.#claims.size >= MAX_TOKENS) {
      const [oldest] = this.#claims.keys();
      this.#claims.delete(oldest!);
    }
    this.#claims.set(token, claims);
  }

  forgetAll(): void {
    this.#claims.clear();
  }
}
