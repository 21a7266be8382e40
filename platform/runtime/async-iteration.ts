/**
 * Iterates without keeping the previous item. A suspended generator or `for await` loop keeps it until the next one
 * arrives, so every idle stream would hold a message that the memory budget has already released.
 */

/**
 * @param pull returns the next item, or null at the end
 * @param close is called if the consumer stops early
 */
export function pullEach<T>(pull: () => Promise<T | null>, close?: () => unknown): AsyncIterableIterator<T> {
  return {
    async next() {
      const value = await pull();
      return value === null ? { done: true, value } : { done: false, value };
    },
    async return() {
      await close?.();
      return { done: true, value: null };
    },
    [Symbol.asyncIterator]() {
      return this;
    },
  };
}

export function mapEach<T, U>(items: AsyncIterable<T>, map: (item: T) => U): AsyncIterable<U> {
  const source = items[Symbol.asyncIterator]();
  const iterator: AsyncIterator<U> = {
    async next() {
      const result = await source.next();
      return result.done ? result : { done: false, value: map(result.value) };
    },
    async return() {
      await source.return?.();
      return { done: true, value: null };
    },
  };
  return { [Symbol.asyncIterator]: () => iterator };
}

/** Passes each item to `take`, until that returns false. */
export async function takeWhile<T>(items: AsyncIterable<T>, take: (item: T) => Promise<boolean>): Promise<void> {
  const steps = mapEach(items, (item) => ({ continues: take(item) }));
  for await (const { continues } of steps) if (!(await continues)) return;
}
