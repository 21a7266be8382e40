/**
 * Verifies identical logins only once. clientv3 logs in again for every stream that it opens. When a member's clients
 * move, their keep-alive streams would otherwise wait behind several password hashes per client, and leases would expire.
 */
import { createHmac, randomBytes } from 'node:crypto';

/** It includes the stored hash, so a password change takes effect immediately. */
export type Login = { readonly name: string; readonly password: string; readonly storedHash: string | null };

/** Every entry costs a password hash, so this also limits their number. */
const RETENTION_MS = 60_000;

export class RecentLogins {
  readonly #key = randomBytes(32);
  /** Pending and successful verifications, by the login's HMAC. */
  readonly #results = new Map<string, Promise<boolean>>();

  /** Callers must hold a turn of `Admission.logins`. Otherwise, a client could test guesses without waiting for a hash. */
  async verify({ name, password, storedHash }: Login, isValid: () => Promise<boolean>): Promise<boolean> {
    const digest = createHmac('sha256', this.#key)
      .update(JSON.stringify([name, storedHash]))
      .update(password)
      .digest('base64');
    const known = this.#results.get(digest);
    if (known !== undefined) return known;
    const pending = isValid();
    this.#results.set(digest, pending);
    if (await pending.catch(() => false)) setTimeout(() => this.#results.delete(digest), RETENTION_MS).unref();
    else this.#results.delete(digest);
    return pending;
  }
}
