/** Converts the JSON records of Quorate, etcdctl and Consul to the keys and values to import. Pure. */
import { UserError } from '../../platform/text/user-error.ts';
import { printable } from '../terminal/printable.ts';
import { type Appearance, classifyAppearance, classifyValue, decodeBase64, type ValueEncoding } from './base64.ts';
import { type Entry, FORMAT_ADVICE, type Warn } from './entry.ts';
import { Problems } from './problems.ts';
import type { JsonFields, JsonRecord } from './records.ts';

/** The first and the last record of `quorate export`. The number is the version of the format. */
export const EXPORT_BEGIN = { quorate_export: 1 } as const;
export const EXPORT_END = { quorate_export_end: true } as const;

const ENTRY_FIELD = /^(?:key|key_base64|value|create_revision|mod_revision|version|lease|flags|namespace|partition)$/;
const OBJECT_ADVICE = 'to import each field of one object as a key, use --format json';
const ETCD_ADVICE = `the lines look like the base64 entries of etcdctl's "kvs": wrap them with jq -s '{kvs: .}'`;

/** Whether a file with this first record has entries, even misspelled ones, instead of one object of settings. */
export function beginsEntries({ place, value }: JsonRecord): boolean {
  if (place !== 'Document' || !isObject(value) || isListing(value) || hasEtcdHeader(value)) return true;
  return Object.keys(value).some((name) => /^(?:(?:key|value)(?:_base64)?|quorate_export(?:_end)?)$/i.test(name));
}

/** @throws {UserError} with the position of each mistake */
export async function* readEntries(
  chunks: AsyncIterable<readonly JsonRecord[]>,
  name: string,
  warn: Warn,
): AsyncGenerator<Entry> {
  const problems = new Problems();
  const converter = new RecordConverter(name, warn, problems);
  try {
    for await (const records of chunks) {
      for (const record of records) {
        const entry = problems.attempt(() => converter.convert(record));
        if (entry !== null) yield entry;
      }
    }
    converter.finish();
  } catch (error) {
    problems.abort(error);
  }
  problems.throwIfAny();
}

class RecordConverter {
  readonly #name: string;
  readonly #warn: Warn;
  readonly #problems: Problems;
  /** One line can look like base64 by chance, so only the appearance of all lines counts. */
  readonly #appearances = new Set<Appearance>();
  /** The filter that took Consul's entries out of their array may also have decoded their values. */
  readonly #consulEncodings = new Set<ValueEncoding>();
  #position = '';
  /** The prefix of the export that has begun and not ended. */
  #exportPrefix: Buffer | null = null;
  #consulNamespace: string | null = null;
  #listingId = 0;

  constructor(name: string, warn: Warn, problems: Problems) {
    this.#problems = problems;
    this.#name = name;
    this.#warn = warn;
  }

  /** @returns null for a record that only frames entries */
  convert({ place, value: fields, position }: JsonRecord): Entry | null {
    this.#position = position;
    if (!isObject(fields)) this.#fail(`expected an object; ${FORMAT_ADVICE}`);
    if (place === 'Document' && isListing(fields)) {
      if (fields['more'] === true)
        this.#warn('the listing is partial ("more": true): run etcdctl get without --limit', 'Partial');
      this.#listingId++;
    } else if ('quorate_export' in fields) {
      if (fields['quorate_export'] !== EXPORT_BEGIN.quorate_export)
        this.#abort(
          `the export's format is not ${EXPORT_BEGIN.quorate_export}: import it with a newer version of quorate`,
        );
      if (this.#exportPrefix !== null)
        this.#fail('a new export begins, but the previous one is truncated: export the keys again');
      this.#exportPrefix = this.#readField(fields, 'prefix', 'Text');
    } else if ('quorate_export_end' in fields) {
      if (this.#exportPrefix === null) this.#fail('the first line of the export is missing: export the keys again');
      this.#exportPrefix = null;
    } else {
      const isConsul = place === 'Array' || ('flags' in fields && this.#exportPrefix === null);
      const entry =
        place === 'Kvs' ? this.#readEtcd(fields) : isConsul ? this.#readConsul(fields, place) : this.#readLine(fields);
      const isSet = (field: string) => Number(fields[field] ?? 0) !== 0;
      return { ...entry, position, isLeased: isSet('lease'), hasFlags: isSet('flags') };
    }
    return null;
  }

  finish(): void {
    if (this.#position === '') throw new UserError(`${this.#name} is empty; ${FORMAT_ADVICE}`);
    if (this.#exportPrefix !== null)
      this.#fail('the export is truncated, because its last line is missing: export the keys again');
    const encodings = this.#consulEncodings;
    if (encodings.has('Base64') ? encodings.size > 1 : encodings.has('Either') && !encodings.has('Text')) {
      throw new UserError(
        `${this.#name}: the values of the lines with Consul's 'flags' could be base64 or text. ` +
          `For base64, wrap the lines with jq -s '.'; for text, filter them with jq 'del(.flags)'`,
      );
    }
    if (encodings.has('Base64'))
      this.#warn(
        "the values of the lines with Consul's 'flags' are decoded from base64: if they are text, filter them with jq 'del(.flags)'",
      );
    if (this.#appearances.has('Text')) return;
    if (this.#appearances.has('EtcdEntry'))
      this.#fail(`${ETCD_ADVICE}. If they are text, filter them with jq '{key, value, lease}'`);
    if (this.#appearances.has('Base64Value'))
      this.#warn(
        "all values look like base64, but are stored as text: only 'value_base64' and 'key_base64' are decoded",
      );
  }

  #readEtcd(fields: JsonFields): Omit<Entry, 'position'> {
    const key = this.#readField(fields, 'key', 'Base64');
    return { key, value: this.#readOptionalValue(fields), listingId: this.#listingId };
  }

  #readConsul(fields: JsonFields, place: JsonRecord['place']): Omit<Entry, 'position'> {
    if (!('flags' in fields) && 'Key' in fields && 'Flags' in fields) {
      this.#abort(
        "the entries have the fields of Consul's HTTP API: use consul kv export, or filter the file with " +
          'jq \'.[] | {key: .Key, value_base64: (.Value // "")}\'. If the values are text, replace value_base64 with value',
      );
    }
    // Only Consul's field tells that the keys of an array are text and its values are base64.
    if (!('flags' in fields)) {
      this.#abort(
        `'flags' is missing: if the keys are text and the values base64, as in consul kv export, add "flags": 0. ` +
          `If both are text, filter the file with jq '.[]'`,
      );
    }
    const namespace = ['partition', 'namespace'].map((field) => (fields[field] as string) || 'default').join('/');
    this.#consulNamespace ??= namespace;
    if (namespace !== this.#consulNamespace) {
      this.#abort(
        `keys of the Consul namespaces '${this.#consulNamespace}' and '${namespace}' could collide: import each namespace with its own --to-prefix`,
      );
    }
    const key = this.#readField(fields, 'key', 'Text');
    if (place === 'Document' && typeof fields['value'] === 'string' && fields['value'] !== '') {
      const encoding = classifyValue(fields['value']);
      this.#consulEncodings.add(encoding);
      if (encoding !== 'Base64') return { key, value: this.#readField(fields, 'value', 'Text') };
    }
    const entry = { key, value: this.#readOptionalValue(fields) };
    return entry.value.length === 0 && 'value' in fields ? entry : { ...entry, listingId: this.#listingId };
  }

  #readLine(fields: JsonFields): Omit<Entry, 'position'> {
    const exportPrefix = this.#exportPrefix;
    if (exportPrefix === null && !this.#appearances.has('Text')) {
      const appearance = classifyAppearance(fields);
      if (appearance === 'EtcdEntry' && !('value' in fields)) this.#abort(ETCD_ADVICE);
      this.#appearances.add(appearance);
    }
    const entry = { key: this.#readField(fields, 'key', 'Text'), value: this.#readField(fields, 'value', 'Text') };
    if (exportPrefix !== null) return { ...entry, exportPrefix };
    if ('mod_revision' in fields) return { ...entry, listingId: this.#listingId, mayBePartial: true };
    if (Object.keys(fields).some((name) => !ENTRY_FIELD.test(name) && name !== 'value_base64'))
      this.#warn(`unknown fields beside 'key' and 'value' are ignored; ${OBJECT_ADVICE}`);
    return entry;
  }

  /** etcdctl omits an empty value. Beside an unknown field, the value is more likely misspelled than empty. */
  #readOptionalValue(fields: JsonFields): Buffer {
    if ((fields['value'] ?? fields['value_base64'] ?? null) !== null) return this.#readField(fields, 'value', 'Base64');
    const unknown = 'value' in fields ? undefined : Object.keys(fields).find((name) => !ENTRY_FIELD.test(name));
    if (unknown !== undefined)
      this.#fail(`'value' is missing, and '${printable(unknown)}' is unknown: rename it, or add "value": ""`);
    return Buffer.alloc(0);
  }

  /** Reads `NAME`, or `NAME_base64` if that exists. */
  #readField(fields: JsonFields, name: string, encoding: 'Text' | 'Base64'): Buffer {
    const field = `${name}_base64` in fields ? `${name}_base64` : name;
    const text = fields[field];
    if (text === undefined) this.#fail(`'${name}' is missing: write {"key":"KEY","value":"VALUE"}; ${OBJECT_ADVICE}`);
    if (field !== name && name in fields) this.#fail(`specify either '${name}' or '${field}', not both`);
    if (typeof text !== 'string') this.#fail(`'${field}' must be a string; ${OBJECT_ADVICE}`);
    if (encoding === 'Base64' || field !== name) return decodeBase64(text) ?? this.#fail(`'${field}' is not base64`);
    if (!text.isWellFormed()) this.#fail(`'${field}' has an unpaired surrogate; use '${name}_base64'`);
    return Buffer.from(text);
  }

  /** Reports a mistake that would repeat in the remaining records. */
  #abort(why: string): never {
    return this.#problems.abort(new UserError(`${this.#name}, ${this.#position}: ${why}`));
  }

  #fail(why: string): never {
    throw new UserError(`${this.#name}, ${this.#position}: ${why}`);
  }
}

export function isObject(value: unknown): value is JsonFields {
  return typeof value === 'object' && value !== null;
}

/** Whether the document is Consul's array or etcdctl's response, whose entries are records of their own. */
function isListing(fields: JsonFields): boolean {
  if (Array.isArray(fields) || Array.isArray(fields['kvs'])) return true;
  return hasEtcdHeader(fields) && Object.keys(fields).every((name) => /^(?:header|kvs|more|count)$/.test(name));
}

function hasEtcdHeader({ header }: JsonFields): boolean {
  return (
    isObject(header) && Object.keys(header).every((name) => /^(?:cluster_id|member_id|revision|raft_term)$/.test(name))
  );
}
