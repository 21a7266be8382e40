/**
 * Encodes the values of rows (RocksDB key-value pairs, see row-keys.ts): current versions, history events, index rows
 * and leases.
 */

import { readAuthorship, writeAuthorship } from '../../codec/authorship-codec.ts';
import { ByteReader } from '../../codec/byte-reader.ts';
import { ByteWriter } from '../../codec/byte-writer.ts';
import { invariant } from '../../commands/errors.ts';
import type { Authorship, Lease } from '../../commands/types.ts';
import { deletionOf } from '../../keys/key-event.ts';
import type { KeyValue, LeaseId } from '../../keys/types.ts';

/**
 * Larger values are stored only in the history row. This keeps scans of current rows small. It also reduces write
 * amplification: keys written in random order make RocksDB rewrite their neighbors repeatedly, while history is
 * append-only.
 */
const MAX_INLINE_VALUE_BYTES = 512;

/**
 * Larger values are cached only for clients' reads (memory/versions/large-values.ts). Their events are always indexed,
 * so that a historical read can skip them without loading them.
 */
export const MAX_KEPT_VALUE_BYTES = 1024;

/** The position of an event in history. `sub` numbers the events within a revision. */
export type Position = { readonly revision: number; readonly sub: number };

/**
 * One version of a key. `value` is null if it has not been loaded from history, where it is at (`modRevision`, `sub`).
 */
export type Version = {
  readonly key: Buffer;
  readonly value: Buffer | null;
  readonly valueBytes: number;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly sub: number;
  readonly version: number;
  readonly lease: LeaseId;
};

/** The change that one command made to one key. `previous` is the position of the version that it replaced. */
export type StoredEvent = {
  readonly kind: 'Put' | 'Delete';
  readonly item: KeyValue;
  readonly sub: number;
  readonly previous: Position | null;
};

/** The index entry of an event. */
export type IndexRow = {
  readonly isDelete: boolean;
  readonly sub: number;
  /**
   * The version that the event replaced or deleted. Null if the event created the key, and in rows written by the first
   * release.
   */
  readonly replaced: { readonly createRevision: number; readonly at: Position } | null;
};

const HAS_LEASE = 1;
const IS_INLINE = 2;
const IS_DELETE = 4;
const HAS_PREVIOUS = 8;
/** If set, the key field holds a record of key, user and time. See `encodeEvent`. */
const HAS_AUTHOR = 16;

const EMPTY = Buffer.alloc(0);

export function encodeCurrent(version: Version): Buffer {
  const { value, valueBytes, lease } = version;
  const isInline = value !== null && valueBytes <= MAX_INLINE_VALUE_BYTES;
  invariant(isInline || valueBytes > MAX_INLINE_VALUE_BYTES, 'a small value must be loaded to write its current row');
  const writer = new ByteWriter(40 + (isInline ? value.length : 0));
  writer.u8((lease === 0n ? 0 : HAS_LEASE) | (isInline ? IS_INLINE : 0));
  writer.varint(version.modRevision);
  writer.varint(version.sub);
  writer.varint(version.createRevision);
  writer.varint(version.version);
  if (lease !== 0n) writer.u64(lease);
  if (isInline) writer.raw(value);
  else writer.varint(valueBytes);
  return writer.finish();
}

export function decodeCurrent(key: Buffer, row: Buffer): Version {
  const reader = new ByteReader(row);
  const flags = reader.u8();
  const modRevision = reader.varint();
  const sub = reader.varint();
  const createRevision = reader.varint();
  const version = reader.varint();
  const lease = (flags & HAS_LEASE) === 0 ? 0n : reader.u64();
  const value = (flags & IS_INLINE) === 0 ? null : reader.rest();
  const valueBytes = value === null ? reader.varint() : value.length;
  return { key, value, valueBytes, createRevision, modRevision, sub, version, lease };
}

/**
 * Encodes an event. The author is stored inside the key field, so that the layout of the other fields is unchanged.
 * Tools from releases that do not record authors can then still read the values in history, which they need to verify a
 * backup.
 */
export function encodeEvent(event: StoredEvent, authorship: Authorship | null = null): Buffer {
  const { item, previous } = event;
  const keyField = authorship === null ? item.key : signedKey(item.key, authorship);
  const writer = new ByteWriter(64 + keyField.length + item.value.length);
  const flags =
    (item.lease === 0n ? 0 : HAS_LEASE) |
    (event.kind === 'Delete' ? IS_DELETE : 0) |
    (previous === null ? 0 : HAS_PREVIOUS) |
    (authorship === null ? 0 : HAS_AUTHOR);
  writer.u8(flags);
  writer.bytes(keyField);
  writer.varint(item.createRevision);
  writer.varint(item.version);
  if (item.lease !== 0n) writer.u64(item.lease);
  if (previous !== null) {
    writer.varint(previous.revision);
    writer.varint(previous.sub);
  }
  writer.raw(item.value);
  return writer.finish();
}

function signedKey(key: Buffer, authorship: Authorship): Buffer {
  const writer = new ByteWriter(key.length + 32);
  writer.bytes(key);
  writeAuthorship(writer, authorship);
  return writer.finish();
}

/** The author of the event in a history row, or null if unknown. */
export function decodeAuthorship(row: Buffer): Authorship | null {
  const reader = new ByteReader(row);
  if ((reader.u8() & HAS_AUTHOR) === 0) return null;
  const signed = new ByteReader(reader.bytes());
  signed.bytes();
  return readAuthorship(signed);
}

export function decodeEvent(position: Position, row: Buffer): StoredEvent {
  const reader = new ByteReader(row);
  const flags = reader.u8();
  const keyField = reader.bytes();
  const key = (flags & HAS_AUTHOR) === 0 ? keyField : new ByteReader(keyField).bytes();
  const createRevision = reader.varint();
  const version = reader.varint();
  const lease = (flags & HAS_LEASE) === 0 ? 0n : reader.u64();
  const previous = (flags & HAS_PREVIOUS) === 0 ? null : { revision: reader.varint(), sub: reader.varint() };
  return {
    kind: (flags & IS_DELETE) === 0 ? 'Put' : 'Delete',
    item: { key, value: reader.rest(), createRevision, modRevision: position.revision, version, lease },
    sub: position.sub,
    previous,
  };
}

/** @param replaced the version that the event replaced or deleted, or null if it created the key */
export function encodeIndex(event: Pick<StoredEvent, 'kind' | 'sub'>, replaced: Version | null): Buffer {
  const writer = new ByteWriter(32);
  writer.u8((event.kind === 'Delete' ? IS_DELETE : 0) | (replaced === null ? 0 : HAS_PREVIOUS));
  writer.varint(event.sub);
  if (replaced !== null) {
    writer.varint(replaced.createRevision);
    writer.varint(replaced.modRevision);
    writer.varint(replaced.sub);
  }
  return writer.finish();
}

export function decodeIndex(row: Buffer): IndexRow {
  const reader = new ByteReader(row);
  const flags = reader.u8();
  const sub = reader.varint();
  const replaced =
    (flags & HAS_PREVIOUS) === 0
      ? null
      : { createRevision: reader.varint(), at: { revision: reader.varint(), sub: reader.varint() } };
  return { isDelete: (flags & IS_DELETE) !== 0, sub, replaced };
}

export function encodeLease(lease: Lease): Buffer {
  const writer = new ByteWriter(24);
  writer.varint(lease.ttlSeconds);
  writer.varint(lease.remainingSeconds);
  writer.varint(lease.epoch);
  return writer.finish();
}

export function decodeLease(id: LeaseId, row: Buffer): Lease {
  const reader = new ByteReader(row);
  return { id, ttlSeconds: reader.varint(), remainingSeconds: reader.varint(), epoch: reader.varint() };
}

/** @param value the key's value, or null for a keys-only read, which returns an empty value */
export function toKeyValue(version: Version, value: Buffer | null): KeyValue {
  return {
    key: version.key,
    value: value ?? EMPTY,
    createRevision: version.createRevision,
    modRevision: version.modRevision,
    version: version.version,
    lease: version.lease,
  };
}

export function toVersion(event: StoredEvent): Version {
  const { key, value, createRevision, modRevision, version, lease } = event.item;
  return { key, value, valueBytes: value.length, createRevision, modRevision, sub: event.sub, version, lease };
}

export function putEvent(version: Version, value: Buffer, previous: Version | null): StoredEvent {
  return {
    kind: 'Put',
    item: toKeyValue(version, value),
    sub: version.sub,
    previous: previous === null ? null : { revision: previous.modRevision, sub: previous.sub },
  };
}

export function deleteEvent(previous: Version, revision: number, sub: number): StoredEvent {
  const { key, modRevision } = previous;
  return { ...deletionOf(key, revision), sub, previous: { revision: modRevision, sub: previous.sub } };
}
