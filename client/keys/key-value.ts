/** A key and its value at one revision. */

import { apiHeaders } from '../api/headers.ts';
import type { ApiKeyValue } from '../api/keys.ts';
import { type Bytes, fromJsonField, jsonField, toBytes, toText } from '../bytes.ts';
import { readBytes } from '../calls/response-body.ts';

export class KeyValue {
  /** The key as text. Use `keyBytes` for binary keys. */
  readonly key: string;
  /** The value as text. Use `valueBytes` for binary values. */
  readonly value: string;
  readonly createRevision: number;
  readonly modRevision: number;
  /** The number of puts since the key was created, starting at 1. Deleting the key resets it. */
  readonly version: number;
  readonly lease: string | null;
  readonly #key: Bytes;
  readonly #value: Bytes;

  constructor(
    key: Bytes,
    value: Bytes,
    at: { createRevision: number; modRevision: number; version: number; lease: string | null },
  ) {
    this.key = toText(key);
    this.value = toText(value);
    this.#key = key;
    this.#value = value;
    this.createRevision = at.createRevision;
    this.modRevision = at.modRevision;
    this.version = at.version;
    this.lease = at.lease;
    // A spread or `structuredClone` copies only own properties. If decoding was lossy, the copy also needs the bytes.
    if (this.key.includes('\ufffd'))
      Object.defineProperty(this, 'keyBytes', { enumerable: true, get: () => toBytes(key) });
    if (this.value.includes('\ufffd'))
      Object.defineProperty(this, 'valueBytes', { enumerable: true, get: () => toBytes(value) });
  }

  static fromApi(item: ApiKeyValue): KeyValue {
    return new KeyValue(fromJsonField(item.key, item.key_base64), fromJsonField(item.value, item.value_base64), {
      createRevision: item.create_revision,
      modRevision: item.mod_revision,
      version: item.version,
      lease: item.lease ?? null,
    });
  }

  get keyBytes(): Uint8Array {
    return toBytes(this.#key);
  }

  get valueBytes(): Uint8Array {
    return toBytes(this.#value);
  }

  /** Returns the item in the JSON format of the HTTP API. */
  toJSON(): ApiKeyValue {
    return {
      ...jsonField('key', this.#key),
      ...jsonField('value', this.#value),
      create_revision: this.createRevision,
      mod_revision: this.modRevision,
      version: this.version,
      ...(this.lease === null ? {} : { lease: this.lease }),
    };
  }
}

// Node's console.log shows a pair as plain data.
Object.defineProperty(KeyValue.prototype, Symbol.for('nodejs.util.inspect.custom'), {
  value(this: KeyValue): object {
    const { key, value, createRevision, modRevision, version, lease } = this;
    return { key, value, createRevision, modRevision, version, lease };
  },
});

export async function readKeyValue(key: Bytes, response: Response, onData: () => void): Promise<KeyValue> {
  const { headers } = response;
  const bytes = await readBytes(response, onData);
  const text = toText(bytes);
  // Text stands for its bytes, unless decoding was lossy.
  return new KeyValue(key, text.includes('\ufffd') ? toBytes(bytes) : text, {
    createRevision: Number(headers.get(apiHeaders.createRevision)),
    modRevision: parseEtag(headers.get('etag')),
    version: Number(headers.get(apiHeaders.version)),
    lease: headers.get(apiHeaders.lease),
  });
}

/**
 * Parses the revision in an ETag. Compressing proxies turn `"81"` into `W/"81"` or `"81-gzip"`. Returns NaN instead of
 * failing if a proxy removed the header, because the value is still useful.
 */
export function parseEtag(etag: string | null): number {
  return Number(/^(?:W\/)?"(\d+)/.exec(etag ?? '')?.[1]);
}
