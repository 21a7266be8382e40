/** In-memory users, roles and quotas that reject the same changes as the members. Writes can be made to fail. */
import { QuorateError } from '../../../client/errors.ts';
import type { Permission, PrefixQuota, StoredUsers, UserChange, Users } from '../users.ts';

type ModelUser = { readonly password: string | null; readonly roles: readonly string[] };

export class ModelUsers implements Users {
  isAuthEnabled = false;
  users = new Map<string, ModelUser>();
  roles = new Map<string, readonly Permission[]>();
  limits: readonly PrefixQuota[] = [];
  /** Why quotas are rejected; null if they are accepted. */
  limitRefusal: string | null = null;
  readonly #write: (write: () => void) => Promise<void>;

  /** @param write a function that applies a change or injects a failure */
  constructor(write: (write: () => void) => Promise<void> = async (change) => change()) {
    this.#write = write;
  }

  async read(prefix: string): Promise<StoredUsers> {
    return this.stored(prefix);
  }

  stored(prefix: string): StoredUsers {
    const isAsked = ([name]: readonly [string, unknown]): boolean => name.startsWith(prefix);
    return {
      isAuthEnabled: this.isAuthEnabled,
      users: new Map([...this.users].filter(isAsked).map(([name, { roles }]) => [name, roles])),
      roles: new Map([...this.roles].filter(isAsked)),
      limits: this.limits,
    };
  }

  change(change: UserChange): Promise<void> {
    return this.#write(() => this.apply(change));
  }

  async checkPassword(user: string, password: string): Promise<boolean> {
    refuseIf(!this.isAuthEnabled, 'authentication is not enabled');
    return this.users.get(user)?.password === password;
  }

  async setAuthentication(isEnabled: boolean): Promise<void> {
    await this.#write(() => {
      this.isAuthEnabled = isEnabled;
    });
  }

  /** Whether these credentials are valid and the user has this role. */
  admits({ user, password }: { readonly user: string; readonly password: string | null }, role: string): boolean {
    const known = this.users.get(user);
    return known !== undefined && known.password === password && known.roles.includes(role) && this.roles.has(role);
  }

  apply(change: UserChange): void {
    switch (change.kind) {
      case 'AddRole':
        refuseIf(this.roles.has(change.role), 'role name already exists');
        this.roles.set(change.role, []);
        return;
      case 'DeleteRole':
        this.#permissionsOf(change.role);
        this.roles.delete(change.role);
        for (const [name, user] of this.users)
          this.users.set(name, { ...user, roles: user.roles.filter((role) => role !== change.role) });
        return;
      case 'Grant':
        this.roles.set(change.role, [...this.#withoutKeysOf(change), change.permission]);
        return;
      case 'Revoke': {
        const left = this.#withoutKeysOf(change);
        refuseIf(left.length === this.#permissionsOf(change.role).length, 'permission is not granted to the role');
        this.roles.set(change.role, left);
        return;
      }
      case 'AddUser':
        refuseIf(this.users.has(change.user), 'user name already exists');
        this.users.set(change.user, { password: change.password, roles: [] });
        return;
      case 'SetPassword': {
        const user = this.users.get(change.user);
        refuseIf(user === undefined, 'user name not found');
        this.users.set(change.user, { ...user!, password: change.password });
        return;
      }
      case 'GiveRole': {
        const user = this.users.get(change.user);
        refuseIf(user === undefined, 'user name not found');
        this.#permissionsOf(change.role);
        this.users.set(change.user, { ...user!, roles: [...new Set([...user!.roles, change.role])] });
        return;
      }
      case 'DeleteUser':
        refuseIf(!this.users.delete(change.user), 'user name not found');
        return;
      case 'SetLimit': {
        const { prefix } = change.limit;
        const others = this.#limitsBut(prefix);
        if (this.limitRefusal !== null) throw new QuorateError('invalid_request', this.limitRefusal);
        const isShared = others.some((one) => one.prefix.startsWith(prefix) || prefix.startsWith(one.prefix));
        if (isShared) throw new QuorateError('invalid_request', 'two prefixes share keys');
        this.limits = [...others, change.limit];
        return;
      }
      case 'RemoveLimit':
        this.limits = this.#limitsBut(change.prefix);
    }
  }

  #limitsBut(prefix: string): readonly PrefixQuota[] {
    return this.limits.filter((one) => one.prefix !== prefix);
  }

  #permissionsOf(role: string): readonly Permission[] {
    const permissions = this.roles.get(role);
    refuseIf(permissions === undefined, 'role name not found');
    return permissions!;
  }

  #withoutKeysOf({ role, permission }: Extract<UserChange, { kind: 'Grant' | 'Revoke' }>): readonly Permission[] {
    return this.#permissionsOf(role).filter(({ key, end }) => key !== permission.key || end !== permission.end);
  }
}

function refuseIf(isRefused: boolean, why: string): void {
  if (isRefused) throw new QuorateError('auth_refused', why);
}
