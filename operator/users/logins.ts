/**
 * Decides which logins of a RaftUser are valid. A login is a numbered user in the Quorate cluster (see names.ts).
 *
 * Only the status and the Secret prove that a login was issued to this RaftUser, because both are tied to its UID. The
 * cluster's user list is not reliable: it may hold the logins of a deleted RaftUser with the same name, or revoked
 * logins that a restore brought back.
 */
import type { RaftUserStatus } from '../api/user.ts';
import type { StoredUsers } from '../members/users.ts';
import { firstLogin, isLoginOf, loginNumber, ownerOf } from './names.ts';
import type { RaftUser } from './raft-user.ts';
import { loginIn, type UserSecret } from './secret-data.ts';

/** The cluster's users that carry this RaftUser ID, highest number first. */
export function storedLogins(id: string, { users }: StoredUsers): readonly string[] {
  return [...users.keys()].filter((name) => ownerOf(name)?.id === id).sort((a, b) => loginNumber(b) - loginNumber(a));
}

/** How long applications have to pick up a new Secret. */
const PREVIOUS_LOGIN_MS = 86_400_000;

export type LoginState = {
  readonly user: RaftUser;
  readonly secret: UserSecret | null;
  readonly stored: StoredUsers;
  /** Whether the cluster has completed a switchover. */
  readonly wasStandby: boolean;
  /** The wall-clock time. */
  readonly nowMs: number;
};

export type PreviousLogin = NonNullable<RaftUserStatus['previousLogin']>;

/** The logins that stay valid, newest first. */
export function validLogins({ user, secret, stored, wasStandby, nowMs }: LoginState): readonly string[] {
  const { id, uid, spec } = user;
  if (spec.authentication === 'Certificate') return [firstLogin(id, uid)];
  const current = secret === null ? undefined : loginIn(secret.texts, id)?.user;
  const issued = issuedLogins(user, secret, storedLogins(id, stored), wasStandby);
  // If the Secret is missing, the operator issues a new login. The newest existing login stays valid as the previous
  // one.
  if (current === undefined) return issued.slice(0, 1);
  // Keep no previous login for a user-supplied password, because the replaced password would stay valid.
  if (spec.passwordSecretRef !== undefined) return [current];
  const previous = issued.find((login) => login !== current);
  const { name, expiresAt } = user.status.previousLogin ?? {};
  const hasExpired = name === previous && expiresAt !== undefined && Date.parse(expiresAt) <= nowMs;
  return previous === undefined || hasExpired ? [current] : [current, previous];
}

/** The valid login that the Secret does not hold, and when it ends. */
export function findPreviousLogin(state: LoginState): PreviousLogin | null {
  const { user, secret, wasStandby, nowMs } = state;
  const { id, spec, status } = user;
  if (spec.authentication === 'Certificate') return null;
  const current = secret === null ? undefined : loginIn(secret.texts, id)?.user;
  const name = validLogins(state).find((login) => login !== current);
  if (name === undefined) return null;
  if (name === status.previousLogin?.name) return status.previousLogin;
  // Applications may use the source cluster's Secret for as long as they like. If an earlier operator release has
  // recorded the previous login, a rotation cannot be told from that.
  if (wasStandby && (status.awaitsSwitchover === true || name === status.logins?.[1])) return { name };
  // The day starts only when applications have a new Secret.
  return current === undefined ? null : { name, expiresAt: new Date(nowMs + PREVIOUS_LOGIN_MS).toISOString() };
}

function issuedLogins(
  { id, status }: RaftUser,
  secret: UserSecret | null,
  present: readonly string[],
  wasStandby: boolean,
): readonly string[] {
  // After a switchover, applications still use the logins from the source cluster. Every login that exists is valid,
  // because the standby also replicated the source's revocations.
  if (status.awaitsSwitchover === true && wasStandby) return present.filter((login) => isLoginOf(id, login));
  if (status.logins !== undefined) return status.logins.filter((login) => isLoginOf(id, login));
  // Earlier operator releases recorded no logins in the status. They kept the Secret's login and the login with the
  // next lower number.
  const current = secret?.isOwned === true ? loginIn(secret.texts, id)?.user : undefined;
  if (current !== undefined) return present.filter((login) => loginNumber(login) < loginNumber(current));
  const reason = status.conditions?.[0]?.reason;
  return reason === 'Ready' || reason === 'LimitNotSet' ? present : [];
}
