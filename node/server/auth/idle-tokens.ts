/**
 * Expires tokens that are not used, as `--auth-token-ttl` does in etcd. Each member keeps its own record, so using a
 * token on one member does not renew it on another.
 */
export class IdleTokens {
  readonly #ttlMs: number;
  readonly #clockLeadMs: () => number;
  readonly #lastUsedMs = new Map<string, number>();
  #sweptMs = 0;

  /** @param clockLeadMs returns how far this member's clock is ahead of the slowest member's */
  constructor(ttlMs: number, clockLeadMs: () => number) {
    this.#clockLeadMs = clockLeadMs;
    this.#ttlMs = ttlMs;
  }

  /** Renews a user's token. Returns false if it has expired. */
  renew(user: string, issuedMs: number, nowMs: number): boolean {
    if (nowMs - this.#sweptMs >= this.#ttlMs) this.#sweep(nowMs);
    const id = `${issuedMs} ${user}`;
    const isIdle = nowMs - (this.#lastUsedMs.get(id) ?? issuedMs) >= this.#ttlMs;
    // The member with the slowest clock may have just issued the token. Accepting it grants no additional access,
    // because that member accepts it too.
    if (isIdle && nowMs - this.#clockLeadMs() - issuedMs >= this.#ttlMs) return false;
    this.#lastUsedMs.set(id, Math.max(nowMs, issuedMs));
    return true;
  }

  /**
   * Forgets expired tokens. They stay expired, because `renew` then counts from their issue time, which is even
   * earlier.
   */
  #sweep(nowMs: number): void {
    this.#sweptMs = nowMs;
    for (const [id, usedMs] of this.#lastUsedMs) if (nowMs - usedMs >= this.#ttlMs) this.#lastUsedMs.delete(id);
  }
}
