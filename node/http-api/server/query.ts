/**
 * Parses a request's query string. Unknown and repeated parameters are rejected: ignoring a misspelled `prefx` could
 * delete more than intended.
 */
import { bytesOfBase64 } from '../../../platform/text/base64.ts';
import { decodeUtf8, NotUtf8 } from '../../../platform/text/utf8.ts';
import { invalid } from './errors.ts';
import { decodeQueryValue } from './percent-encoding.ts';

/** Matches text that needs no decoding. */
const isPlain = /^[\w.~-]*$/;

export class Query {
  readonly #values: ReadonlyMap<string, string>;

  constructor(values: ReadonlyMap<string, string>) {
    this.#values = values;
  }

  has(name: string): boolean {
    return this.#values.has(name);
  }

  /** The value, still percent-encoded. */
  raw(name: string): string | null {
    return this.#values.get(name) ?? null;
  }

  text(name: string): string | null {
    const raw = this.raw(name);
    if (raw === null || isPlain.test(raw)) return raw;
    try {
      return decodeUtf8(this.#bytesOf(name)!, `the parameter '${name}'`);
    } catch (error) {
      throw error instanceof NotUtf8 ? invalid(error.message) : error;
    }
  }

  /** Reads bytes from `name`, or from `name_base64` in base64. */
  bytes(name: string): Buffer | null {
    const base64 = this.text(`${name}_base64`);
    if (base64 === null) return this.#bytesOf(name);
    if (this.has(name)) throw invalid(`specify '${name}' or '${name}_base64', not both`);
    return decodeBase64(base64, `${name}_base64`);
  }

  /** Reads an integer no smaller than `least`. */
  integer(name: string, least: number): number | null {
    const text = this.text(name);
    if (text === null) return null;
    const value = /^\d{1,16}$/.test(text) ? Number(text) : Number.NaN;
    if (Number.isSafeInteger(value) && value >= least) return value;
    throw invalid(`'${name}' is '${text}'; it must be a whole number of at least ${least}`);
  }

  /** Reads a boolean: `?name`, `?name=true` or `?name=false`. */
  flag(name: string, ifAbsent: boolean): boolean {
    const text = this.text(name);
    if (text === null) return ifAbsent;
    if (text === '' || text === 'true') return true;
    if (text === 'false') return false;
    throw invalid(`'${name}' is '${text}'; it must be true or false`);
  }

  /** Serializes the parameters selected by `keep`, independent of their order. */
  canonical(keep: (name: string) => boolean): string {
    return [...this.#values]
      .filter(([name]) => keep(name))
      .map(([name, value]) => `${name}=${value}`)
      .sort()
      .join('&');
  }

  #bytesOf(name: string): Buffer | null {
    const value = this.#values.get(name);
    return value === undefined ? null : decodeQueryValue(value, `the parameter '${name}'`);
  }
}

export const emptyQuery: Query = new Query(new Map());

/** @param text the text after the question mark, or null if there is none */
export function parseQuery(text: string | null, known: ReadonlySet<string>): Query {
  if (text === null || text === '') return emptyQuery;
  const values = new Map<string, string>();
  for (const pair of text.split('&')) {
    if (pair === '') continue;
    const equals = pair.indexOf('=');
    const name = equals < 0 ? pair : pair.slice(0, equals);
    if (!known.has(name))
      throw invalid(`unknown parameter '${name}'; this call accepts ${[...known].join(', ') || 'none'}`);
    if (values.has(name)) throw invalid(`the parameter '${name}' is given twice`);
    values.set(name, equals < 0 ? '' : pair.slice(equals + 1));
  }
  return new Query(values);
}

export function decodeBase64(text: string, what: string): Buffer {
  const bytes = bytesOfBase64(text);
  if (bytes === null || text.replaceAll('=', '').length % 4 === 1) {
    throw invalid(`'${what}' is not base64`);
  }
  return bytes;
}
