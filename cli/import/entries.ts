/** Converts the records of the supported formats to the keys and values to import. Pure. */

import { bytesOfBase64 } from '../../node/text/base64.ts';
import { UserError } from '../../node/text/user-error.ts';
import { printable } from '../terminal/printable.ts';
import type { JsonRecord } from './records.ts';

/** The first and the last record of `quorate export`. The number is the version of the format. */
export const EXPORT_BEGIN = { quorate_export: 1 } as const;
export const EXPORT_END = { quorate_export_end: true } as const;

export type Entry = {
  readonly key: Buffer;
  readonly value: Buffer;
  readonly isLeased: boolean;
  /** Whether the key has Consul flags, which Quorate cannot store. */
  readonly hasFlags: boolean;
  readonly position: string;
};

/** `toPrefix` replaces `fromPrefix`, which defaults to the prefix of an export. */
export type Renaming = { readonly fromPrefix?: string; readonly toPrefix?: string };

type Fields = Readonly<Record<string, unknown>>;

const FORMATS = 'the output of quorate export, quorate get --json, etcdctl get -w json or consul kv export';

/** @throws {UserError} with the position of the first mistake */
export async function* entriesOf(
  chunks: AsyncIterable<readonly JsonRecord[]>,
  name: string,
  { fromPrefix, toPrefix }: Renaming,
): AsyncGenerator<Entry> {
  let position: string | null = null;
  /** The prefix of the export that has begun and not ended. */
  let exported: Buffer | null = null;
  const fail = (why: string): never => {
    throw new UserError(position === null ? `${name} ${why}` : `${name}, ${position}: ${why}`);
  };
  const renamed = (key: Buffer): Buffer => {
    if (toPrefix === undefined) return key;
    const from = fromPrefix === undefined ? (exported ?? Buffer.alloc(0)) : Buffer.from(fromPrefix);
    if (!key.subarray(0, from.length).equals(from))
      fail(`key '${printable(key)}' does not start with '${printable(from)}': correct --from-prefix`);
    return Buffer.concat([Buffer.from(toPrefix), key.subarray(from.length)]);
  };
  for await (const records of chunks) {
    for (const { place, value, ...record } of records) {
      position = record.position;
      if (typeof value !== 'object' || value === null) return fail(`expected an object; the file must be ${FORMATS}`);
      const fields = value as Fields;
      if (place === 'Document' && (Array.isArray(value) || 'header' in fields || Array.isArray(fields['kvs'])))
        continue;
      if ('quorate_export' in fields) {
        if (fields['quorate_export'] !== EXPORT_BEGIN.quorate_export)
          fail(`the export's format is not ${EXPORT_BEGIN.quorate_export}: import it with a newer version of quorate`);
        if (exported !== null) fail('a new export begins, but the previous one is truncated: export the keys again');
        exported = fieldOf(fields, 'prefix', false, fail);
      } else if ('quorate_export_end' in fields) {
        if (exported === null) fail('the first line of the export is missing: export the keys again');
        exported = null;
      } else {
        const entry = entryOf(place, fields, fail);
        const key = renamed(entry.key);
        if (key.length === 0) fail('the key is empty, or would be empty with this --to-prefix');
        yield { ...entry, key, position };
      }
    }
  }
  if (position === null) fail(`is empty; it must be ${FORMATS}`);
  if (exported !== null) fail('the export is truncated, because its last line is missing: export the keys again');
}

function entryOf(place: JsonRecord['place'], fields: Fields, fail: (why: string) => never): Omit<Entry, 'position'> {
  // Only Consul's field tells that the keys of an array are text and its values are base64.
  if (place === 'Array' && !('flags' in fields))
    fail(`'flags' is missing: if the keys are text and the values base64, as in consul kv export, add "flags": 0`);
  const key = fieldOf(fields, 'key', place === 'Kvs', fail);
  // etcdctl omits an empty value.
  const isEmpty = place !== 'Document' && (fields['value'] ?? null) === null;
  const value = isEmpty ? Buffer.alloc(0) : fieldOf(fields, 'value', place !== 'Document', fail);
  return { key, value, isLeased: Number(fields['lease'] ?? 0) !== 0, hasFlags: Number(fields['flags'] ?? 0) !== 0 };
}

/** Reads `NAME`, or `NAME_base64` if that exists. */
function fieldOf(fields: Fields, name: string, isBase64: boolean, fail: (why: string) => never): Buffer {
  const field = `${name}_base64` in fields ? `${name}_base64` : name;
  const text = fields[field];
  if (text === undefined) return fail(`'${name}' is missing; the file must be ${FORMATS}`);
  if (field !== name && name in fields) fail(`specify either '${name}' or '${field}', not both`);
  if (typeof text !== 'string') return fail(`'${field}' must be a string`);
  if (isBase64 || field !== name) return bytesOfBase64(text) ?? fail(`'${field}' is not base64`);
  return text.isWellFormed() ? Buffer.from(text) : fail(`'${field}' has an unpaired surrogate; use '${name}_base64'`);
}
