/**
 * Plans the steps that reconcile one RaftUser, in execution order. If the operator crashes between two steps, the next
 * reconciliation plans the rest. A login is a numbered user in the Quorate cluster (see names.ts).
 *
 * Revocation is planned separately from provisioning, so that it still runs when provisioning is paused or blocked.
 */
import type { UserPermission } from '../api/user.ts';
import type { StoredUsers, UserChange } from '../members/users.ts';
import { findPreviousLogin, type LoginState, type PreviousLogin, storedLogins, validLogins } from './logins.ts';
import { firstLogin, loginOf, nextLogin, ownerOf, roleOf } from './names.ts';
import { permissionsOf, roleChanges, withdrawsAccess } from './permissions.ts';
import { quotaChanges } from './quotas.ts';
import {
  type ClientCertificate,
  type Connection,
  certificateTexts,
  type Login,
  loginIn,
  loginTexts,
  passwordTexts,
  type SecretTexts,
} from './secret-data.ts';

export type UserStep =
  | { readonly kind: 'WriteSecret'; readonly texts: SecretTexts }
  | { readonly kind: 'RecordLogins'; readonly logins: readonly string[]; readonly previous: PreviousLogin | null }
  | { readonly kind: 'ChangeUsers'; readonly change: UserChange };

export type UserState = LoginState & {
  /** The requested permissions that the RaftCluster allows. */
  readonly permissions: readonly UserPermission[];
  /** The password that `spec.passwordSecretRef` refers to; null if there is none. */
  readonly suppliedPassword: string | null;
};

export type Credential =
  | { readonly kind: 'Password'; readonly generate: () => string }
  | { readonly kind: 'Certificate'; readonly certificate: ClientCertificate };

/** Deletes the logins that are no longer valid, and revokes permissions that are no longer requested or allowed. */
export function revocationSteps(state: UserState): readonly UserStep[] {
  const { user, permissions, stored } = state;
  const role = roleOf(user.id);
  const logins = validLogins(state);
  const wanted = permissionsOf(permissions);
  const present = stored.roles.get(role) ?? [];
  return [
    ...loginRemoval(user.id, stored, logins).map(changeUsers),
    // If any permission is revoked, grant the new permissions at the same time. Otherwise, replacing a prefix with a
    // wider one would lock the application out.
    ...(withdrawsAccess(wanted, present) ? roleChanges(role, wanted, present).map(changeUsers) : []),
    ...recordLogins(state),
  ];
}

/** The existing login whose password the cluster must accept; null if there is no such login yet. */
export function loginToVerify(state: UserState): Login | null {
  const login = state.user.spec.authentication === 'Password' ? knownLogin(state) : null;
  return login !== null && state.stored.users.has(login.user) ? login : null;
}

/** Copies a changed password into the existing Secret. Unlike provisioning, this also runs during a pause. */
export function passwordCopySteps({ user, secret }: UserState, login: Login): readonly UserStep[] {
  const copy = secret?.isOwned === true ? loginIn(secret.texts, user.id) : null;
  const isOutdated = copy?.user === login.user && copy.password !== login.password;
  return isOutdated ? [{ kind: 'WriteSecret', texts: loginTexts(login) }] : [];
}

/**
 * Creates the role, the Secret and the login. The Secret is written before the login is created, because the Secret
 * holds the only copy of the password. The login's name is also recorded in the status first, so that the operator
 * still knows the login if the Secret is deleted.
 */
export function provisioningSteps(
  state: UserState,
  connection: Connection,
  credential: Credential,
): readonly UserStep[] {
  const { user, permissions, secret, stored } = state;
  const role = roleOf(user.id);
  const { login, password, texts } = wantedCredentials(state, connection, credential);
  const isWritten =
    secret?.isOwned === true &&
    secret.hasCurrentMetadata &&
    Object.entries(texts).every(([key, text]) => secret.texts[key] === text);
  const written = { texts, isOwned: secret?.isOwned ?? false, hasCurrentMetadata: true };
  const roles = stored.users.get(login);
  return [
    ...(stored.roles.has(role) ? [] : [changeUsers({ kind: 'AddRole', role })]),
    ...roleChanges(role, permissionsOf(permissions), stored.roles.get(role) ?? []).map(changeUsers),
    ...(isWritten ? [] : [{ kind: 'WriteSecret', texts } as const]),
    ...recordLogins({ ...state, secret: written }),
    ...(roles === undefined ? [changeUsers({ kind: 'AddUser', user: login, password })] : []),
    ...(roles?.includes(role) ? [] : [changeUsers({ kind: 'GiveRole', user: login, role })]),
  ];
}

function wantedCredentials(
  state: UserState,
  connection: Connection,
  credential: Credential,
): { readonly login: string; readonly password: string | null; readonly texts: SecretTexts } {
  const { user, suppliedPassword } = state;
  const first = user.spec.fixedUserName === true ? loginOf(user.id, 1) : firstLogin(user.id, user.uid);
  if (credential.kind === 'Certificate')
    return { login: first, password: null, texts: certificateTexts(credential.certificate, connection) };
  const [newest] = validLogins(state);
  const login = knownLogin(state) ?? {
    user: newest === undefined ? first : nextLogin(user.id, newest),
    password: suppliedPassword ?? credential.generate(),
  };
  return { login: login.user, password: login.password, texts: passwordTexts(login, connection) };
}

/**
 * The current login and its password; null if a new login is needed. If the user supplies the password, a password
 * change keeps the same login.
 */
function knownLogin(state: UserState): Login | null {
  const { user, secret, suppliedPassword } = state;
  if (suppliedPassword === null) return secret === null ? null : loginIn(secret.texts, user.id);
  const [current] = validLogins(state);
  return current === undefined ? null : { user: current, password: suppliedPassword };
}

function recordLogins(state: LoginState): readonly UserStep[] {
  const { status } = state.user;
  const [logins, previous] = [validLogins(state), findPreviousLogin(state)];
  const isRecorded =
    status.awaitsSwitchover !== true &&
    (status.logins ?? []).join() === logins.join() &&
    status.previousLogin?.name === previous?.name;
  return isRecorded ? [] : [{ kind: 'RecordLogins', logins, previous }];
}

/** The IDs that still have users or a role in the cluster, but are not in `active`. */
export function orphanedIds(stored: StoredUsers, active: ReadonlySet<string>): readonly string[] {
  const ids = [...stored.users.keys(), ...stored.roles.keys()].flatMap((name) => ownerOf(name)?.id ?? []);
  return [...new Set(ids)].filter((id) => !active.has(id)).sort();
}

export function loginRemoval(id: string, stored: StoredUsers, except: readonly string[] = []): readonly UserChange[] {
  return storedLogins(id, stored)
    .filter((login) => !except.includes(login))
    .map((user) => ({ kind: 'DeleteUser', user }));
}

/**
 * Removes the logins, quotas and role of a RaftUser. The role goes last, so that `orphanedIds` still finds the RaftUser
 * ID if the removal is interrupted.
 */
export function fullRemoval(id: string, stored: StoredUsers): readonly UserChange[] {
  const role = roleOf(id);
  return [
    ...loginRemoval(id, stored),
    ...quotaChanges(id, [], stored),
    ...(stored.roles.has(role) ? [{ kind: 'DeleteRole', role } as const] : []),
  ];
}

function changeUsers(change: UserChange): UserStep {
  return { kind: 'ChangeUsers', change };
}
