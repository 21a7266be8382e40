/** An administrator who keeps changing users, roles and permissions, and turns authentication on and off. */
import { type AuthChange, ROOT } from '../../../node/store/commands/auth-state.ts';
import type { Cluster } from '../cluster.ts';
import type { Random } from '../random.ts';
import { sleep } from './calls.ts';
import { keysUnder } from './prefixes.ts';
import { Writer } from './writer.ts';

export const USERS: readonly string[] = ['ann', 'bob'];
const ROLES = ['readers', 'writers'];
const PREFIXES = ['k', 'k', 'k1', 'kp/'];

export class UserAdmin {
  isStopped = false;
  /** Whether the administrator has stopped making changes, because only liveness is being checked. */
  isIdle = false;
  readonly #cluster: Cluster;
  readonly #random: Random;
  readonly #writer: Writer;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#random = cluster.random.fork('user admin');
    this.#writer = new Writer(cluster, 'users', this.#random, () => this.isIdle);
  }

  async run(): Promise<void> {
    const { world } = this.#cluster;
    while (!this.isIdle) {
      const missing = this.#missing();
      const change = missing ?? this.#drawChange();
      const response = await this.#writer.write({ kind: 'ChangeAuth', change }, []);
      if (response.kind === 'Answered' && response.value.kind === 'Auth') world.count(change.kind);
      if (missing === null) await sleep(world, this.#random.between(0, this.#random.pick([20, 300])));
    }
  }

  /** The next change that creates root, a user or a role. */
  #missing(): AuthChange | null {
    const { users, roles } = this.#cluster.observers.oracle.model.auth;
    const root = users.find(({ name }) => name === ROOT);
    if (root?.roles.length === 0) return { kind: 'GrantRole', name: ROOT, role: ROOT };
    const user = [ROOT, ...USERS].find((name) => !users.some((one) => one.name === name));
    if (user !== undefined) return { kind: 'AddUser', name: user, passwordHash: null };
    const role = ROLES.find((name) => !roles.some((one) => one.name === name));
    return role === undefined ? null : { kind: 'AddRole', name: role };
  }

  #drawChange(): AuthChange {
    const random = this.#random;
    const { isEnabled, users } = this.#cluster.observers.oracle.model.auth;
    if (!isEnabled && random.chance(0.5)) return { kind: 'Enable', tokenKey: random.bytes(32).toString('base64') };
    const [name, role] = [random.pick(USERS), random.pick(ROLES)];
    if (random.chance(0.5)) {
      const toggled = random.pick([role, ROOT]);
      const isHeld = users.find((user) => user.name === name)?.roles.includes(toggled);
      return { kind: isHeld ? 'RevokeRole' : 'GrantRole', name, role: toggled };
    }
    const { key, rangeEnd } = keysUnder(random.pick(PREFIXES));
    const keys = { key: key.toString('base64'), rangeEnd: rangeEnd!.toString('base64') };
    const right = random.pick(['Read', 'Write', 'ReadWrite'] as const);
    const grant: AuthChange = { kind: 'GrantPermission', name: role, permission: { ...keys, right } };
    return random.pick<AuthChange>([
      grant,
      grant,
      grant,
      { kind: 'RevokePermission', name: role, ...keys },
      { kind: 'RevokePermission', name: role, ...keys },
      { kind: 'DeleteRole', name: role },
      { kind: 'DeleteUser', name },
      { kind: 'Disable' },
    ]);
  }
}
