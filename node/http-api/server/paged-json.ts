/** JSON responses with long lists, which are encoded in pages and never concatenated. */
import { type Chunk, isDeferred } from '../../admission/chunk.ts';

/** A JSON array whose elements were encoded by `jsonPage`. */
export class PagedList {
  readonly pages: readonly Chunk[];

  constructor(pages: readonly Chunk[]) {
    this.pages = pages.filter(({ length }) => length > 0);
  }
}

/** A response type in which any array may be a `PagedList`, and any other object a page with one element. */
export type Paged<T> = T extends readonly (infer Element)[]
  ? Paged<Element>[] | PagedList
  : { [Name in keyof T]: Paged<T[Name]> | (NonNullable<T[Name]> extends object ? Buffer : never) };

/** Encodes array elements, each with a leading comma. */
export function jsonPage(elements: readonly unknown[]): Buffer {
  if (elements.length === 0) return Buffer.alloc(0);
  const bytes = Buffer.from(JSON.stringify(elements));
  bytes.write(',');
  return bytes.subarray(0, -1);
}

/** Like `JSON.stringify`, for a value that contains `PagedList`s. */
export function jsonChunks(body: object): Chunk[] {
  const chunks: Chunk[] = [];
  let text = '';
  const write = (value: unknown): void => {
    if (value instanceof PagedList) {
      chunks.push(Buffer.from(`${text}[`));
      for (const [n, page] of value.pages.entries()) chunks.push(n === 0 ? withoutComma(page) : page);
      text = ']';
    } else if (Buffer.isBuffer(value)) {
      chunks.push(Buffer.from(text), value.subarray(1));
      text = '';
    } else if (typeof value !== 'object' || value === null) {
      text += JSON.stringify(value);
    } else {
      const isArray = Array.isArray(value);
      text += isArray ? '[' : '{';
      for (const [n, [name, element]] of Object.entries(value).entries()) {
        text += `${n === 0 ? '' : ','}${isArray ? '' : `${JSON.stringify(name)}:`}`;
        write(element);
      }
      text += isArray ? ']' : '}';
    }
  };
  write(body);
  return [...chunks, Buffer.from(text)];
}

function withoutComma(page: Chunk): Chunk {
  if (!isDeferred(page)) return page.subarray(1);
  return { length: page.length - 1, read: async () => (await page.read()).subarray(1) };
}
