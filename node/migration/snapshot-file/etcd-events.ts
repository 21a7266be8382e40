/**
 * Codec for events in etcd's `key` bucket. The key is the revision (u64), `_`, the sub-revision (u64) and, for a
 * delete, `t`. The value is a `mvccpb.KeyValue`.
 */
import { writeKeyValue } from '../../etcd/proto/key-value-codec.ts';
import { MalformedMessage, ProtoReader } from '../../etcd/proto/reader.ts';
import type { ProtoWriter } from '../../etcd/proto/writer.ts';
import type { StoredEvent } from '../../store/engine/index.ts';
import type { Entry } from './bolt-pages.ts';
import { decodeNumber, validNumber } from './etcd-number.ts';

const POSITION_BYTES = 17;
const AFTER_DELETE = Buffer.from('t');
const EMPTY = Buffer.alloc(0);

/** Unlike Quorate, etcd allows negative lease IDs. In an event, they decode to values above `LAST_LEASE`. */
export type EtcdEvent = Pick<StoredEvent, 'kind' | 'item' | 'sub'>;

/** The highest valid lease ID. */
export const LAST_LEASE: bigint = 2n ** 63n - 1n;

/** @throws MalformedMessage */
export function decodeEtcdEvent({ key: position, value: message }: Entry): EtcdEvent {
  if (position.length < POSITION_BYTES) throw new MalformedMessage('an event has no revision');
  const modRevision = decodeNumber(position);
  const kind = position.length > POSITION_BYTES ? 'Delete' : 'Put';
  let key: Buffer = EMPTY;
  let value: Buffer = EMPTY;
  let createRevision = 0;
  let version = 0;
  let lease = 0n;
  const reader = new ProtoReader(message);
  for (let tag = reader.tag(); tag !== 0; tag = reader.tag()) {
    if (tag === 10) key = reader.bytes();
    else if (tag === 16) createRevision = validNumber(reader.integer());
    else if (tag === 32) version = validNumber(reader.integer());
    else if (tag === 42) value = reader.bytes();
    else if (tag === 48) lease = BigInt.asUintN(64, reader.bigint());
    else reader.skip(tag);
  }
  return { kind, sub: position.readUInt32BE(13), item: { key, value, createRevision, modRevision, version, lease } };
}

export function encodeEtcdEvent(writer: ProtoWriter, { kind, item, sub }: EtcdEvent): Entry {
  const position = encodePosition(item.modRevision, sub);
  if (kind === 'Put') {
    writeKeyValue(writer, item);
    return { key: position, value: writer.finish() };
  }
  writer.bytes(1, item.key);
  return { key: Buffer.concat([position, AFTER_DELETE]), value: writer.finish() };
}

export function encodePosition(revision: number, sub: number): Buffer {
  const position = Buffer.alloc(POSITION_BYTES);
  position.writeBigUInt64BE(BigInt(revision), 0);
  position.write('_', 8);
  position.writeBigUInt64BE(BigInt(sub), 9);
  return position;
}
