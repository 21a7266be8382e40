/** Reads an untrusted JSON object field by field, with errors that name the field. Used on hot paths. */
import { invalid } from '../server/errors.ts';
import { decodeBase64 } from '../server/query.ts';

export class JsonObject {
  readonly #fields: Readonly<Record<string, unknown>>;

  constructor(fields: Readonly<Record<string, unknown>>) {
    this.#fields = fields;
  }

  has(name: string): boolean {
    return Object.hasOwn(this.#fields, name) && this.#fields[name] !== undefined;
  }

  get(name: string): unknown {
    return this.has(name) ? this.#fields[name] : undefined;
  }

  /** Rejects unknown fields, which are usually typos. */
  allow(at: string, names: readonly string[]): void {
    for (const name of Object.keys(this.#fields)) {
      if (!names.includes(name))
        throw invalid(`${at}: unknown field '${name}'; allowed fields are ${names.join(', ')}`);
    }
  }

  array(name: string, at: string): readonly unknown[] {
    const value = this.get(name);
    if (value === undefined) return [];
    if (Array.isArray(value)) return value;
    throw invalid(`${at}.${name} must be an array`);
  }

  boolean(name: string, at: string): boolean {
    const value = this.get(name);
    if (value === undefined) return false;
    if (typeof value === 'boolean') return value;
    throw invalid(`${at}.${name} must be true or false`);
  }

  /** Reads a non-negative integer. Returns null if the field is absent. */
  count(name: string, at: string): number | null {
    const value = this.get(name);
    if (value === undefined) return null;
    if (Number.isSafeInteger(value) && (value as number) >= 0) return value as number;
    throw invalid(`${at}.${name} must be a non-negative integer`);
  }

  /** Reads a signed integer. Returns null if the field is absent. */
  integer(name: string, at: string): number | null {
    const value = this.get(name);
    if (value === undefined) return null;
    if (Number.isSafeInteger(value)) return value as number;
    throw invalid(`${at}.${name} must be an integer within ±(2^53 - 1)`);
  }

  /** Reads text from `name` or bytes from `name_base64`. Returns null if both are absent. */
  bytes(name: string, at: string): Buffer | null {
    const text = this.get(name);
    const base64 = this.get(`${name}_base64`);
    if (text !== undefined && base64 !== undefined)
      throw invalid(`${at}: specify '${name}' or '${name}_base64', not both`);
    if (base64 !== undefined) {
      if (typeof base64 !== 'string') throw invalid(`${at}.${name}_base64 must be a string`);
      return decodeBase64(base64, `${at}.${name}_base64`);
    }
    if (text === undefined) return null;
    if (typeof text !== 'string') throw invalid(`${at}.${name} must be a string`);
    // A lone surrogate has no UTF-8 encoding. The encoder would replace it and so address a different key.
    if (!text.isWellFormed()) throw invalid(`${at}.${name} is not well-formed Unicode; send it as '${name}_base64'`);
    return Buffer.from(text, 'utf8');
  }
}

export function objectOf(json: unknown, at: string): JsonObject {
  if (typeof json === 'object' && json !== null && !Array.isArray(json)) {
    return new JsonObject(json as Record<string, unknown>);
  }
  throw invalid(`${at} must be a JSON object`);
}
