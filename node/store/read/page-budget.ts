import type { Range } from '../commands/types.ts';
import type { Version } from '../engine/layout/row-values.ts';

/** The number of items and bytes that still fit in a page. */
export class PageBudget {
  #items: number;
  #sizeBytes: number;
  readonly #keysOnly: boolean;

  constructor({ limit, maxBytes, keysOnly }: Range) {
    this.#items = limit ?? Number.POSITIVE_INFINITY;
    this.#sizeBytes = maxBytes ?? Number.POSITIVE_INFINITY;
    this.#keysOnly = keysOnly;
  }

  get isFull(): boolean {
    return this.#items <= 0 || this.#sizeBytes <= 0;
  }

  take(version: Version): void {
    this.#items -= 1;
    this.#sizeBytes -= version.key.length + (this.#keysOnly ? 0 : version.valueBytes);
  }
}
