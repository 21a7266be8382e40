/**
 * Converts between a collection's values and the stored JSON. Values can be secrets, and the messages of validators and
 * of `JSON.parse` quote them, so no error carries such a message or cause.
 */
import { jsonField } from '../bytes.ts';
import { InvalidValueError } from '../errors.ts';
import type { KeyValue } from '../keys/key-value.ts';
import { lockNameOf } from '../locks/lock-key.ts';
import { type Schema, type SchemaIssue, validate } from './schema.ts';

const MAX_LISTED_FIELDS = 10;
const MAX_FIELD_LENGTH = 200;

/** Returns the name of an item, or null if it is not a value: the prefix itself, a binary key, or a lock's key. */
export function nameWithin(prefix: string, item: KeyValue): string | null {
  const isBinary = item.key.includes('\ufffd') && jsonField('key', item.keyBytes).key === undefined;
  return isBinary || item.key === prefix || isLockKey(prefix, item) ? null : item.key.slice(prefix.length);
}

function isLockKey(prefix: string, item: KeyValue): boolean {
  const lock = lockNameOf(item);
  // Directly under the prefix, JSON that is named after its lease is a registration, as in etcd's service discovery.
  return lock !== null && (`${lock}/` !== prefix || !isJson(item.value));
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** @throws {InvalidValueError} */
export async function decodeValue<Output>(schema: Schema<unknown, Output>, item: KeyValue): Promise<Output> {
  if (item.value.includes('\ufffd') && jsonField('value', item.valueBytes).value === undefined)
    throw new InvalidValueError(item.key, 'is not UTF-8 text');
  return parse(schema, item.key, item.value);
}

/**
 * Returns the text to store, and the value that a reader will get. The text holds the schema's input, because every
 * read applies the schema's transforms.
 *
 * @throws {InvalidValueError}
 */
export async function encodeValue<Output>(
  schema: Schema<unknown, Output>,
  key: string,
  input: unknown,
): Promise<{ text: string; output: Output }> {
  const text = stringify(input);
  if (text === undefined) throw new InvalidValueError(key, 'cannot be converted to JSON');
  return { text, output: await parse(schema, key, text) };
}

function stringify(input: unknown): string | undefined {
  try {
    return JSON.stringify(input);
  } catch {
    return undefined;
  }
}

async function parse<Output>(schema: Schema<unknown, Output>, key: string, text: string): Promise<Output> {
  const input = await orInvalid(key, 'is not JSON', (): unknown => JSON.parse(text));
  const result = await orInvalid(key, 'made the schema throw an exception', () => validate(schema, input));
  if (!result.issues) return result.value;
  const fields = [...new Set(result.issues.map(fieldOf))].filter((field) => field !== '').slice(0, MAX_LISTED_FIELDS);
  const where = fields.length === 0 ? '' : ` at ${fields.map((field) => `'${field}'`).join(', ')}`;
  throw new InvalidValueError(key, `does not match the schema${where}`, fields);
}

async function orInvalid<T>(key: string, problem: string, run: () => T | Promise<T>): Promise<T> {
  try {
    return await run();
  } catch {
    throw new InvalidValueError(key, problem);
  }
}

function fieldOf({ path = [] }: SchemaIssue): string {
  const names = Array.from(path, (segment) => String(typeof segment === 'object' ? segment?.key : segment));
  return names.join('.').slice(0, MAX_FIELD_LENGTH);
}
