/**
 * Simple tokens that never use a signing key derived from etcd's data. The initial members of an imported cluster must
 * start with the same key, so they derive it, but so can any reader of the snapshot. The first member that needs the key
 * replaces it with a random one.
 */
import { clientIn } from '../../store/auth/proposer.ts';
import type { AuthState, User } from '../../store/auth/state.ts';
import { mayHaveDerivedKey, replacementKey } from '../../store/auth/token-key.ts';
import { acceptsWrites } from '../../store/replication/state.ts';
import { refusalOf } from '../store-errors.ts';
import type { Member } from '../types.ts';
import { invalidToken, type Tokens } from './user-tokens.ts';

export type RekeyingDependencies = {
  readonly member: Pick<Member, 'auth' | 'replication' | 'propose'>;
  /** Whether this member bootstrapped its cluster from a snapshot. */
  readonly isRestored: () => boolean;
  readonly randomBytes: (count: number) => Buffer;
  readonly timeoutMs: number;
};

export class RekeyingTokens implements Tokens {
  readonly canIssue = true;
  readonly #inner: Tokens;
  readonly #dependencies: RekeyingDependencies;
  /** The latest state whose key was found to be random. Tokens are checked on every call. */
  #safeState: AuthState | null = null;
  #replacing: Promise<void> | null = null;

  constructor(inner: Tokens, dependencies: RekeyingDependencies) {
    this.#inner = inner;
    this.#dependencies = dependencies;
  }

  async prepare(): Promise<void> {
    const { member } = this.#dependencies;
    while (this.#needsNewKey(member.auth())) {
      this.#replacing ??= this.#replaceKey(member.auth()).finally(() => {
        this.#replacing = null;
      });
      await this.#replacing;
    }
  }

  issue(state: AuthState, user: User, nowMs: number): string | null {
    return this.#inner.issue(state, user, nowMs);
  }

  userOf(state: AuthState, token: string, nowMs: number, concernsKeys: boolean): User {
    if (!this.#needsNewKey(state)) return this.#inner.userOf(state, token, nowMs, concernsKeys);
    // The client may log in again on a member of an earlier release. After a failure, the next token starts a retry.
    this.prepare().catch(() => undefined);
    throw invalidToken();
  }

  #needsNewKey(state: AuthState): boolean {
    if (state === this.#safeState) return false;
    const { member, isRestored } = this.#dependencies;
    // A standby cannot change its key until it is promoted.
    if (mayHaveDerivedKey(state, isRestored())) return acceptsWrites(member.replication());
    this.#safeState = state;
    return false;
  }

  async #replaceKey(state: AuthState): Promise<void> {
    const { member, randomBytes, timeoutMs } = this.#dependencies;
    // Every release replaces the key when it applies `Enable`. The auth revision lets only one member's entry succeed.
    const change = { kind: 'Enable', tokenKey: replacementKey(state, randomBytes) } as const;
    const result = await member.propose({ kind: 'ChangeAuth', change }, { timeoutMs, proposer: clientIn(state) });
    if (result.kind === 'Failed' && result.code !== 'auth_outdated') throw refusalOf(result);
  }
}
