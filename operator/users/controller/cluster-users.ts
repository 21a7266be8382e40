/** Reads and changes the users of one cluster during one reconciliation. */

import type { Clock } from '../../../platform/runtime/clock.ts';
import type { LeaseDeadline } from '../../actions/lease-deadline.ts';
import { ROOT, type StoredUsers, type UserChange, type Users } from '../../members/users.ts';
import type { Log } from '../../telemetry/logging.ts';
import { userPrefix } from '../names.ts';
import type { Login } from '../secret-data.ts';
import type { VerifiedPasswords } from '../verified-passwords.ts';

type ClusterUsersParts = {
  readonly users: Users;
  readonly verified: VerifiedPasswords;
  readonly deadline: LeaseDeadline;
  readonly clock: Pick<Clock, 'nowMs'>;
  readonly log: Log;
  /** The namespace of the RaftCluster. */
  readonly namespace: string;
};

export class ClusterUsers {
  readonly #parts: ClusterUsersParts;
  #stored: StoredUsers;
  #hasChanged = false;

  /** @throws QuorateError */
  static async read(parts: ClusterUsersParts): Promise<ClusterUsers> {
    return new ClusterUsers(parts, await parts.users.read(userPrefix));
  }

  private constructor(parts: ClusterUsersParts, stored: StoredUsers) {
    this.#parts = parts;
    this.#stored = stored;
  }

  /** The operator's users and roles, and all quotas, as of the last read. */
  get stored(): StoredUsers {
    return this.#stored;
  }

  /** Reads the state again if this reconciliation has changed it. */
  async refresh(): Promise<void> {
    if (this.#hasChanged) this.#stored = await this.#parts.users.read(userPrefix);
    this.#hasChanged = false;
  }

  /** @param owner the RaftUser ID, for the log */
  async change(owner: string, change: UserChange): Promise<void> {
    const { users, verified, deadline, clock, log, namespace } = this.#parts;
    deadline.check('change users');
    log.write('info', 'user_step', { namespace, user: owner, kind: change.kind });
    this.#hasChanged = true;
    const isCredential = change.kind === 'AddUser' || change.kind === 'SetPassword';
    // Forget the verified password before the change, because a request that fails may still have taken effect.
    if (isCredential || change.kind === 'DeleteUser') verified.delete(change.user);
    await users.change(change);
    if (isCredential && change.password !== null)
      verified.add({ user: change.user, password: change.password }, this.#stored.isAuthEnabled, clock.nowMs());
  }

  /** Whether the cluster is known to accept this password. It cannot be checked while authentication is disabled. */
  async accepts(login: Login): Promise<boolean> {
    const { users, verified, clock } = this.#parts;
    const { isAuthEnabled } = this.#stored;
    if (verified.has(login, isAuthEnabled, clock.nowMs())) return true;
    if (!isAuthEnabled || !(await users.checkPassword(login.user, login.password))) return false;
    verified.add(login, isAuthEnabled, clock.nowMs());
    return true;
  }

  /** Creates the root user if necessary. Returns false if it already has this password. */
  async setRootPassword(password: string): Promise<boolean> {
    if (await this.accepts({ user: ROOT, password })) return false;
    const roles = (await this.#parts.users.read(ROOT)).users.get(ROOT);
    if (roles === undefined) await this.change(ROOT, { kind: 'AddUser', user: ROOT, password });
    else await this.change(ROOT, { kind: 'SetPassword', user: ROOT, password });
    return true;
  }
}
