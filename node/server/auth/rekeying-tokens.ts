/**
 * Simple tokens that replace a signing key which is known outside the cluster (store/cluster/auth/token-key.ts).
 *
 * - The initial members of a restored or imported cluster must start with the same key: a stand-in, a key derived
 *   from etcd's data, or the source's own, unmarked key. Any reader of the snapshot knows it, so it never signs or
 *   verifies a token.
 * - In any other cluster, an unmarked key is in the backups of earlier releases. Their members would also put the next
 *   key into backups, so the key stays in use until the last of them is upgraded.
 */
import type { Clock } from '../../../platform/runtime/clock.ts';
import type { Log } from '../../../platform/runtime/log.ts';
import {
  clientIn,
  hasPrivateKey,
  hasStandInKey,
  mayHaveDerivedKey,
  replacementKey,
} from '../../store/cluster/index.ts';
import { type AuthState, sourceOf, type User } from '../../store/commands/index.ts';
import type { Command, Result } from '../../store/types.ts';
import { refusalOf } from '../store-errors.ts';
import type { Member } from '../types.ts';
import { invalidToken, type Tokens } from './user-tokens.ts';

export type RekeyingDependencies = {
  readonly member: Pick<Member, 'auth' | 'replication' | 'propose'>;
  /** Whether this member bootstrapped its cluster from a snapshot. */
  readonly isRestored: () => boolean;
  readonly isLeader: () => boolean;
  /** The releases of the other members, or null until all have reported theirs. */
  readonly peerReleases: () => readonly string[] | null;
  readonly randomBytes: (count: number) => Buffer;
  readonly clock: Pick<Clock, 'after'>;
  readonly log: Log;
  readonly timeoutMs: number;
};

const CHECK_INTERVAL_MS = 1000;

export class RekeyingTokens implements Tokens {
  readonly canIssue = true;
  readonly #inner: Tokens;
  readonly #dependencies: RekeyingDependencies;
  /** The latest state whose key was found to be usable. Tokens are checked on every call. */
  #usableState: AuthState | null = null;
  #replacing: Promise<void> | null = null;

  constructor(inner: Tokens, dependencies: RekeyingDependencies) {
    this.#inner = inner;
    this.#dependencies = dependencies;
  }

  /** Until the signal is aborted, makes the leader replace the key without waiting for a login. */
  replaceWhenDue(signal: AbortSignal): void {
    const { clock, isLeader } = this.#dependencies;
    if (signal.aborted) return;
    if (isLeader()) this.#prepareInBackground();
    clock.after(CHECK_INTERVAL_MS, () => this.replaceWhenDue(signal));
  }

  async prepare(): Promise<void> {
    const { member } = this.#dependencies;
    while (this.#isReplacementDue(member.auth())) {
      this.#replacing ??= this.#replaceKey(member.auth()).finally(() => {
        this.#replacing = null;
      });
      await this.#replacing;
    }
  }

  issue(state: AuthState, user: User, nowMs: number, isShortLived = false): string | null {
    return this.#inner.issue(state, user, nowMs, isShortLived);
  }

  userOf(state: AuthState, token: string, nowMs: number, concernsKeys: boolean): User {
    if (this.#isUsable(state)) return this.#inner.userOf(state, token, nowMs, concernsKeys);
    // The client may log in again on a member of an earlier release.
    this.#prepareInBackground();
    throw invalidToken();
  }

  /** After a failure, the next check, login or token starts a retry. */
  #prepareInBackground(): void {
    if (this.#replacing === null) this.prepare().catch(() => undefined);
  }

  #isUsable(state: AuthState): boolean {
    if (state === this.#usableState) return true;
    const isInherited = this.#dependencies.isRestored() && !hasPrivateKey(state);
    if (isInherited || hasStandInKey(state) || mayHaveDerivedKey(state)) return false;
    this.#usableState = state;
    return true;
  }

  #isReplacementDue(state: AuthState): boolean {
    if (!state.isEnabled || hasPrivateKey(state)) return false;
    return !this.#isUsable(state) || (this.#dependencies.peerReleases()?.every(redactsBackups) ?? false);
  }

  async #replaceKey(state: AuthState): Promise<void> {
    const { member, randomBytes, log } = this.#dependencies;
    const tokenKey = replacementKey(state, randomBytes);
    const source = sourceOf(member.replication());
    // Every release applies both commands. A standby refuses `Enable`, and must keep the auth revision of its source.
    const result = await this.#proposeAfter(
      state,
      source === null
        ? { kind: 'ChangeAuth', change: { kind: 'Enable', tokenKey } }
        : { kind: 'Follow', source, revision: null, mayLack: false, auth: { ...state, tokenKey } },
    );
    if (result.kind === 'Failed') {
      if (result.code === 'auth_outdated') return;
      throw refusalOf(result);
    }
    log('info', 'signing_key_replaced', {});
    // The store checks no proposer while authentication is disabled, so this entry has undone a concurrent `Disable`.
    if (result.kind === 'Auth' && result.authRevision > state.revision + 1) {
      const undone = { ...state, revision: result.authRevision };
      await this.#proposeAfter(undone, { kind: 'ChangeAuth', change: { kind: 'Disable' } });
    }
  }

  /** The command fails if the auth revision is no longer that of `state`, as after another member's replacement. */
  #proposeAfter(state: AuthState, command: Command): Promise<Result> {
    const { member, timeoutMs } = this.#dependencies;
    return member.propose(command, { timeoutMs, proposer: clientIn(state) });
  }
}

function redactsBackups(release: string): boolean {
  const [major = 0, minor = 0] = release.split('.').map(Number);
  return major > 0 || minor >= 12;
}
