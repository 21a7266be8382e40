/**
 * Decides which logins of a RaftUser are valid. A login is a numbered user in the Quorate cluster (see names.ts).
 *
 * Only the status and the Secret prove that a login was issued to this RaftUser, because both are tied to its UID. The
 * cluster's user list is not reliable: it may hold the logins of a deleted RaftUser with the same name, or revoked
 * logins that a restore brought back.
 */
import type { StoredUsers } from '../members/users.ts';
import { firstLogin, isLoginOf, loginNumber, ownerOf } from './names.ts';
import type { RaftUser } from './raft-user.ts';
import { loginIn, type UserSecret } from './secret-data.ts';

/** The cluster's users that carry this RaftUser ID, highest number first. */
export function storedLogins(id: string, { users }: StoredUsers): readonly string[] {
  return [...users.keys()].filter((name) => ownerOf(name)?.id === id).sort((a, b) => loginNumber(b) - loginNumber(a));
}

/**
 * The logins that stay valid, newest first.
 *
 * @param wasStandby whether the cluster has completed a switchover
 */
export function validLogins(
  user: RaftUser,
  secret: UserSecret | null,
  stored: StoredUsers,
  wasStandby: boolean,
): readonly string[] {
  const { id, uid, spec } = user;
  if (spec.authentication === 'Certificate') return [firstLogin(id, uid)];
  const current = secret === null ? undefined : loginIn(secret.texts, id)?.user;
  const issued = issuedLogins(user, secret, storedLogins(id, stored), wasStandby);
  // If the Secret is missing, the operator issues a new login. The newest existing login stays valid as the previous
  // one.
  if (current === undefined) return issued.slice(0, 1);
  // Keep no previous login for a user-supplied password, because the replaced password would stay valid.
  if (spec.passwordSecretRef !== undefined) return [current];
  return [current, ...issued.filter((login) => login !== current).slice(0, 1)];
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
