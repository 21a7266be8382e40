/** The clients of a cluster: puts, large deletes, transactions, lease churn, changes to roles, and compaction. */
import { del, put } from '../../node/store/testing/store-under-test.ts';
import type { Command } from '../../node/store/types.ts';
import type { Site } from './site.ts';
import type { World } from './world.ts';

const KEYS = 24;
const SCRIPT_KEYS = 8;

export class Workload {
  readonly #world: World;
  /** Makes values, lease IDs and role names unique. */
  #sequence = 0;

  constructor(world: World) {
    this.#world = world;
  }

  async write(site: Site): Promise<void> {
    if (!site.isUp || site.alarms.size > 0) return;
    const { isWritable } = site;
    const result = await site.apply(this.#command(site));
    if (!isWritable && !site.isWritable && result.kind !== 'Failed') {
      this.#world.fail(`${site.name} accepted a write in state ${site.state}`);
    }
  }

  /** Writes one new key, and then the same keys and values as every time. */
  async runScript(site: Site): Promise<void> {
    await site.apply(put(`run${++this.#sequence}`, 'x'));
    for (let at = 0; at < SCRIPT_KEYS; at += 1) await site.apply(put(`script${at}`, 'x'));
  }

  async addRole(site: Site): Promise<void> {
    await site.apply({ kind: 'ChangeAuth', change: { kind: 'AddRole', name: `r${++this.#sequence}` } });
  }

  async compact(site: Site): Promise<void> {
    const revision = site.store.revision - this.#world.random.pick([0, 0, 1, 3]);
    if (revision > 0) await site.apply({ kind: 'Compact', revision });
  }

  #command({ store }: Site): Command {
    const { random } = this.#world;
    const unique = ++this.#sequence;
    const leases = [...store.leases()].map(({ id }) => id);
    const lease = leases.length > 0 && random.chance(0.4) ? random.pick(leases) : 0n;
    const keyAt = (position: number): string => `k${String(position).padStart(2, '0')}`;
    const putAt = (position: number) => ({ ...put(keyAt(position), `v${unique}`), lease });
    const start = random.below(KEYS);
    const end = random.integer(start + 1, KEYS);
    const txn = (success: (ReturnType<typeof put> | ReturnType<typeof del>)[]): Command => ({
      kind: 'Txn',
      compares: [],
      success,
      failure: [],
    });
    const choice = random.below(100);
    if (choice < 35) return putAt(start);
    if (choice < 50) return txn(Array.from({ length: end - start }, (_, n) => putAt(start + n)));
    if (choice < 58) return del(keyAt(start));
    if (choice < 66) return del(keyAt(start), keyAt(end));
    if (choice < 74) return txn(random.shuffled([del(keyAt(start), keyAt(end)), putAt(end)]));
    if (choice < 84 || leases.length === 0) return { kind: 'LeaseGrant', id: BigInt(unique), ttlSeconds: 10 + unique };
    if (choice < 94) return { kind: 'LeaseRevoke', id: random.pick(leases) };
    return { kind: 'ChangeAuth', change: { kind: 'AddRole', name: `r${unique}` } };
  }
}
