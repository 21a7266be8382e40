/**
 * A client that works on whole prefixes: it fills them, deletes them in one command, and reads pages and counts at
 * current and past revisions, also within transactions that write.
 */
import { rangeOf } from '../../../node/store/commands/range-of.ts';
import type { Keys, Range, RangeResult, Txn } from '../../../node/store/types.ts';
import type { Oracle } from '../checkers/oracle.ts';
import type { Cluster } from '../cluster.ts';
import type { Random } from '../random.ts';
import { sleep } from './calls.ts';
import type { Faults } from './faults.ts';
import { drawPastRevision, readChecked } from './reads.ts';
import { drawTimeoutMs, putOf, Writer } from './writer.ts';

const DIRECTORY_COUNT = 3;
const MOST_VALUE_BYTES = 20;

export class PrefixClient {
  isStopped = false;
  isIdle = false;
  readonly #cluster: Cluster;
  readonly #oracle: Oracle;
  readonly #faults: Faults;
  readonly #random: Random;
  readonly #writer: Writer;

  constructor(cluster: Cluster, name: string, faults: Faults) {
    this.#cluster = cluster;
    this.#oracle = cluster.observers.oracle;
    this.#faults = faults;
    this.#random = cluster.random.fork(`prefixes ${name}`);
    this.#writer = new Writer(cluster, name, this.#random, () => this.isStopped);
  }

  async run(): Promise<void> {
    const read = (): Promise<void> => {
      const revision = this.#random.chance(0.3) ? drawPastRevision(this.#cluster, this.#random) : 0;
      return this.#read(this.#someRange(this.#someKeys(), revision));
    };
    const requests = [
      () => this.#fill(),
      () => this.#fill(),
      () => this.#delete(this.#someKeys()),
      () => this.#replace(),
      () => this.#readInTransaction(this.#someKeys()),
      () => this.#readInTransaction(this.#someKeys()),
      read,
      read,
      read,
    ];
    while (!this.isStopped) {
      await this.#random.pick(requests)();
      await sleep(this.#cluster.world, this.#random.between(0, this.isIdle ? 200 : 60));
    }
  }

  async #fill(): Promise<void> {
    const { keysPerPrefix } = this.#cluster.plan.bursts;
    const directory = this.#random.below(DIRECTORY_COUNT);
    const from = this.#random.below(keysPerPrefix);
    const to = this.#random.integer(from + 1, keysPerPrefix);
    const keys = Array.from({ length: to - from }, (_, at) => keyOf(directory, from + at));
    // A list with a filter holds its cached leaves while it waits for a view, so this write may change them meanwhile.
    const list = { ...rangeOf(keysUnder(directoryOf(directory))), minModRevision: 1 };
    for (let count = this.#random.below(3); count > 0; count--)
      void sleep(this.#cluster.world, this.#random.between(0, 10)).then(() => this.#read(list));
    await this.#writer.change([], keys, { mostValueBytes: MOST_VALUE_BYTES });
  }

  /** Often reads the same keys without waiting for the delete, whose background work then overlaps the read. */
  async #delete(keys: Keys): Promise<void> {
    for (let count = this.#random.below(4); count > 0; count--)
      void sleep(this.#cluster.world, this.#random.between(0, 10)).then(() => this.#readInTransaction(keys));
    // Crash a member when it may have written only part of the delete.
    if (this.#random.chance(0.2) && !this.#faults.isOver)
      this.#faults.crashAtPoint(this.#cluster.someMachine(this.#random), this.#random, 'engineWrite');
    const floor = this.#oracle.floor();
    const returnPrevious = this.#random.chance(0.3);
    const response = await this.#writer.write({ kind: 'DeleteRange', ...keys, returnPrevious }, []);
    if (response.kind !== 'Answered' || response.value.kind !== 'DeleteRange') return;
    this.#oracle.acknowledgedDelete(keys, response.value, response.value.revision, floor);
  }

  /** Deletes two prefixes and puts a key into a third, in one revision. */
  async #replace(): Promise<void> {
    const [one, other, third] = this.#random.shuffled(
      Array.from({ length: DIRECTORY_COUNT }, (_, directory) => directory),
    );
    const put = keyOf(third!, this.#random.below(this.#cluster.plan.bursts.keysPerPrefix));
    await this.#writer.change(
      [one!, other!].map((directory) => keysUnder(directoryOf(directory))),
      [put],
    );
  }

  /** Reads a range before or after a write, in a transaction that may also compare a range. */
  async #readInTransaction(keys: Keys): Promise<void> {
    const random = this.#random;
    const floor = this.#oracle.floor();
    const key = keyOf(random.below(2 * DIRECTORY_COUNT), random.below(this.#cluster.plan.bursts.keysPerPrefix));
    const value = this.#writer.drawValue(MOST_VALUE_BYTES);
    // The keys of a recent revision may be under a range tombstone that is still being converted.
    const recentRevision = (): number => Math.max(1, floor - random.below(random.pick([3, 30])));
    const range = this.#someRange(keys, random.chance(0.8) ? recentRevision() : 0);
    const compares: Txn['compares'] = random.chance(0.3)
      ? [{ ...this.#someKeys(), target: 'Mod', comparison: 'Less', number: recentRevision() }]
      : [];
    const success = random.shuffled([range, putOf(key, value, 0n)]);
    const response = await this.#writer.write({ kind: 'Txn', compares, success, failure: [range] }, [
      `${key}=${value}`,
    ]);
    if (response.kind !== 'Answered' || response.value.kind !== 'Txn') return;
    const { succeeded, revision, results } = response.value;
    this.#oracle.compared(compares, succeeded, revision);
    if (succeeded) this.#oracle.acknowledgedPut(key, value, revision, floor);
    else this.#oracle.failed(`${key}=${value}`);
    this.#oracle.returnedRange(range, results.find(({ kind }) => kind === 'Range') as RangeResult, floor);
    if (range.revision > 0) this.#cluster.world.count('past reads in transactions');
  }

  async #read(range: Range): Promise<void> {
    const random = this.#random;
    const consistency = random.pick(['linearizable', 'serializable'] as const);
    const machine = this.#cluster.someMachine(random);
    const response = await readChecked(this.#cluster, machine, range, {
      timeoutMs: drawTimeoutMs(random),
      consistency,
    });
    if (response !== null) this.#cluster.world.count(response.more ? 'pages' : 'whole ranges');
  }

  /** Reads all of these keys, a page of them, or only their count. */
  #someRange(keys: Keys, revision: number): Range {
    const random = this.#random;
    return {
      ...rangeOf(keys, revision),
      limit: random.pick([null, 1, random.integer(1, 2 * this.#cluster.plan.bursts.keysPerPrefix)]),
      countOnly: random.chance(0.3),
      keysOnly: random.chance(0.3),
      sort: random.chance(0.2) ? { target: 'Key', descending: true } : null,
    };
  }

  /** Picks one prefix, part of a prefix, all prefixes, or the range between two keys. */
  #someKeys(): Keys {
    const random = this.#random;
    const { keysPerPrefix } = this.#cluster.plan.bursts;
    const key = (): string => keyOf(random.below(DIRECTORY_COUNT), random.below(keysPerPrefix));
    switch (random.pick(['Folder', 'Folder', 'Part', 'All', 'Between', 'From'])) {
      case 'Folder':
        return keysUnder(directoryOf(random.below(DIRECTORY_COUNT)));
      case 'Part':
        return keysUnder(key().slice(0, -1));
      case 'Between': {
        const [from, to] = [key(), key()].sort();
        return { key: Buffer.from(from!), rangeEnd: Buffer.from(`${to}+`) };
      }
      case 'From':
        return { key: Buffer.from(key()), rangeEnd: Buffer.from([0]) };
      default:
        return keysUnder(ROOT);
    }
  }
}

const ROOT = 'kp/';

function directoryOf(directory: number): string {
  return `${ROOT}${directory}/`;
}

function keyOf(directory: number, name: number): string {
  return `${directoryOf(directory)}${String(name).padStart(2, '0')}`;
}

/** @param prefix must not end with the byte 0xff */
export function keysUnder(prefix: string): Keys {
  const key = Buffer.from(prefix);
  const rangeEnd = Buffer.from(key);
  rangeEnd[rangeEnd.length - 1]! += 1;
  return { key, rangeEnd };
}
