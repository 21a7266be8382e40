/**
 * Carries an authorization to the place where the command takes effect. The member that authorized it may have lagged,
 * so the authorization counts only if users and roles are still the same there.
 */

import type { AuthState } from '../../commands/auth-state.ts';
import { failed } from '../../commands/errors.ts';
import type { Failed, Proposer } from '../../commands/types.ts';

export const BY_MEMBER: Proposer = { kind: 'Member' };
export const ANONYMOUS: Proposer = { kind: 'Anonymous' };

/** The proposer for a client that was authorized in this state. */
export function clientIn({ isEnabled, revision }: AuthState): Proposer {
  return isEnabled ? { kind: 'User', authRevision: revision } : ANONYMOUS;
}

export function refuseIfOutdated(auth: AuthState, proposer: Proposer): Failed | null {
  if (!auth.isEnabled || proposer.kind === 'Member') return null;
  if (proposer.kind === 'User' && proposer.authRevision === auth.revision) return null;
  return failed('auth_outdated', 'users or roles changed while the request was in flight, so it had no effect');
}

/**
 * The proposer as a log entry stores it. No state has auth revision 0, so every release rejects such an entry while
 * authentication is enabled.
 */
export function authRevisionOf(proposer: Proposer): number | undefined {
  if (proposer.kind === 'Member') return undefined;
  return proposer.kind === 'User' ? proposer.authRevision : 0;
}
