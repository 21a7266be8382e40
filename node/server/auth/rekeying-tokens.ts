/**
 * Simple tokens that only a private key signs or verifies (store/cluster/auth/token-key.ts). Any other key may be known
 * outside the cluster: it came from a snapshot or from etcd's data, or the backups of an earlier release contain it. The
 * members replace it as soon as they can.
 */
import type { Clock } from '../../../platform/runtime/clock.ts';
import type { Log } from '../../../platform/runtime/log.ts';
import { clientIn, hasPrivateKey, replacementKey } from '../../store/cluster/index.ts';
import { type AuthState, sourceOf, type User } from '../../store/commands/index.ts';
import type { Command, Result } from '../../store/types.ts';
import type { Member } from '../api/types.ts';
import { refusalOf } from '../errors/store-errors.ts';
import { invalidToken, type Tokens } from './user-tokens.ts';

export type RekeyingDependencies = {
  readonly member: Pick<Member, 'auth' | 'replication' | 'propose'>;
  readonly isLeader: () => boolean;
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
  #replacing: Promise<void> | null = null;

  constructor(inner: Tokens, dependencies: RekeyingDependencies) {
    this.#inner = inner;
    this.#dependencies = dependencies;
  }

  /** Until the signal is aborted, makes the leader replace the key without waiting for a login. */
  replaceWhenDue(signal: AbortSignal): void {
    const { clock, isLeader } = this.#dependencies;
    if (signal.aborted) return;
    // After a failure, the next check or login starts a retry.
    if (isLeader() && this.#replacing === null) this.prepare().catch(() => undefined);
    clock.after(CHECK_INTERVAL_MS, () => this.replaceWhenDue(signal));
  }

  async prepare(): Promise<void> {
    const { member } = this.#dependencies;
    while (isReplacementDue(member.auth())) {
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
    if (!hasPrivateKey(state)) throw invalidToken();
    return this.#inner.userOf(state, token, nowMs, concernsKeys);
  }

  async #replaceKey(state: AuthState): Promise<void> {
    const { member, randomBytes, log } = this.#dependencies;
    const tokenKey = replacementKey(state, randomBytes);
    const source = sourceOf(member.replication());
    // A standby refuses `Enable`, and must keep the auth revision of its source.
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

function isReplacementDue(state: AuthState): boolean {
  return state.isEnabled && !hasPrivateKey(state);
}
