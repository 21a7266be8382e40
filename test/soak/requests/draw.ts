/** Draws the values of one request, with a preference for extremes. */
import { Random } from '../../simulation/random.ts';
import { DATA_PREFIX, keyOf, prefixEnd, SCRATCH_LEASES, SCRATCH_PREFIX, tablesOf } from '../dataset.ts';

export type StoreState = {
  readonly keys: number;
  /** A revision that the well-behaved client's watches have passed, so that a compaction cannot cancel them. */
  readonly revision: number;
};

/** One key, or all keys with the prefix `key`. */
export type DrawnKeys = { readonly key: string; readonly end: string | null };

const MAX_OPERATIONS = 128;
const MAX_VALUE_BYTES = 1_500_000;
/** Random text, so that compression does not make large values cheap. */
const FILLER = Buffer.from(new Random('filler').hex(2 * MAX_VALUE_BYTES));

export function filler(bytes: number, offset = 0): Buffer {
  const start = offset % MAX_VALUE_BYTES;
  return FILLER.subarray(start, start + bytes);
}

export function pickWeighted<T>(random: Random, choices: readonly T[], weightOf: (choice: T) => number): T {
  let rest = random.unit() * choices.reduce((sum, choice) => sum + weightOf(choice), 0);
  for (const choice of choices) {
    rest -= weightOf(choice);
    if (rest < 0) return choice;
  }
  return choices.at(-1)!;
}

export class Draw {
  /** Decides options and sizes. Requests with the same shape differ only in their keys, like those of a real program. */
  readonly shape: Random;
  readonly #detail: Random;
  readonly #store: StoreState;
  readonly #optionChance: number;
  #elementsLeft = MAX_OPERATIONS;
  #bytesLeft = MAX_VALUE_BYTES;

  constructor(shape: Random, detail: Random, store: StoreState) {
    this.shape = shape;
    this.#detail = detail;
    this.#store = store;
    this.#optionChance = shape.pick([0.05, 0.2, 0.5]);
  }

  hasOption(): boolean {
    return this.shape.chance(this.#optionChance);
  }

  keys(access: 'Read' | 'Write', mayBeRange: boolean): DrawnKeys {
    const { shape } = this;
    const scratch = { prefix: SCRATCH_PREFIX, keys: shape.pick([1, 100, this.#store.keys]) };
    const table = access === 'Write' || shape.chance(0.3) ? scratch : shape.pick(tablesOf(this.#store.keys));
    const key = keyOf(table.prefix, this.#detail.below(table.keys));
    if (!mayBeRange || shape.chance(0.15)) return { key: key.padEnd(shape.chance(0.05) ? 10_000 : 0, 'k'), end: null };
    if (access === 'Read' && shape.chance(0.25)) return { key: '\0', end: '\0' };
    const widest = table === scratch ? SCRATCH_PREFIX : DATA_PREFIX;
    const prefix = shape.pick([key.slice(0, -shape.integer(1, 5)), table.prefix, table.prefix, widest]);
    return { key: prefix, end: prefixEnd(prefix) };
  }

  value(): Buffer {
    if (this.#bytesLeft === MAX_VALUE_BYTES && this.shape.chance(0.02)) return FILLER;
    const bytes = Math.min(this.#bytesLeft, this.shape.pick([0, 20, 20, 20, 1024, 65_536, MAX_VALUE_BYTES]));
    this.#bytesLeft -= bytes;
    return filler(bytes, this.#detail.below(MAX_VALUE_BYTES));
  }

  list<T>(element: () => T): T[] {
    const length = Math.min(this.#elementsLeft, this.shape.pick([0, 1, 1, 2, 2, 3, 8, MAX_OPERATIONS]));
    this.#elementsLeft -= length;
    return Array.from({ length }, element);
  }

  /** An integer that suits the field or parameter with this name. */
  integer(name: string): number {
    const { shape } = this;
    const { keys, revision } = this.#store;
    if (shape.chance(0.05)) return shape.pick([-1, 2 ** 31, Number.MAX_SAFE_INTEGER]);
    if (/^(lease|id)$/i.test(name)) return this.#detail.pick(SCRATCH_LEASES);
    if (/rev|^from$/.test(name)) return Math.max(1, shape.pick([1, revision >> 1, revision - 10, revision]));
    return shape.pick([1, 1, 10, 1000, 10_000, keys]);
  }

  uniqueText(): string {
    return this.#detail.hex(32);
  }
}
