/**
 * A `Map` by numeric ID for short-lived values, such as the requests in progress.
 *
 * A `Map` or `Set` with constant turnover keeps replacing its hash table, and V8 leaves each old table pointing to its
 * entries and to the next table. Once one table is in the old generation, every later value survives until a full
 * garbage collection. Here, the tables hold only numbers, and the values are in an array whose slots are reused.
 *
 * As with a `Map`, iteration is in insertion order, and the map may change during it.
 */
export class TurnoverMap<Value> {
  readonly #slotsById = new Map<number, number>();
  readonly #values: (Value | undefined)[] = [];
  readonly #freeSlots: number[] = [];

  get size(): number {
    return this.#slotsById.size;
  }

  has(id: number): boolean {
    return this.#slotsById.has(id);
  }

  get(id: number): Value | undefined {
    const slot = this.#slotsById.get(id);
    return slot === undefined ? undefined : this.#values[slot];
  }

  set(id: number, value: Value): void {
    const slot = this.#slotsById.get(id) ?? this.#freeSlots.pop() ?? this.#values.length;
    this.#slotsById.set(id, slot);
    this.#values[slot] = value;
  }

  delete(id: number): boolean {
    const slot = this.#slotsById.get(id);
    if (slot === undefined) return false;
    this.#values[slot] = undefined;
    this.#freeSlots.push(slot);
    return this.#slotsById.delete(id);
  }

  clear(): void {
    this.#slotsById.clear();
    this.#values.length = 0;
    this.#freeSlots.length = 0;
  }

  *values(): Generator<Value> {
    for (const slot of this.#slotsById.values()) yield this.#values[slot]!;
  }

  *[Symbol.iterator](): Generator<[id: number, value: Value]> {
    for (const [id, slot] of this.#slotsById) yield [id, this.#values[slot]!];
  }
}
