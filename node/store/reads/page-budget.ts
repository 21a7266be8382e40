import type { Version } from '../layout/row-values.ts';
import type { Range } from '../types.ts';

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
