/**
 * Remembers which passwords one cluster has accepted, because each password check costs a member tens of milliseconds
 * of CPU time.
 */
import { hash } from 'node:crypto';
import type { Login } from './secret-data.ts';

/**
 * How long a verified password is remembered. This is shorter than the resync interval, so that every resync detects a
 * password that was changed directly in the cluster.
 */
const MAX_AGE_MS = 300_000;

export class VerifiedPasswords {
  readonly #byUser = new Map<
    string,
    { readonly digest: string; readonly atMs: number; readonly wasEnforced: boolean }
  >();

  /**
   * Whether this password is known to be valid. While authentication is disabled, passwords cannot be checked, so
   * entries do not expire.
   */
  has({ user, password }: Login, isAuthEnabled: boolean, nowMs: number): boolean {
    const entry = this.#byUser.get(user);
    if (entry?.digest !== hash('sha256', password)) return false;
    return !isAuthEnabled || (entry.wasEnforced && nowMs - entry.atMs < MAX_AGE_MS);
  }

  add({ user, password }: Login, isAuthEnabled: boolean, nowMs: number): void {
    this.#byUser.set(user, { digest: hash('sha256', password), atMs: nowMs, wasEnforced: isAuthEnabled });
  }

  delete(user: string): void {
    this.#byUser.delete(user);
  }
}
