/** Codec for etcd's `lease` bucket: ID (u64) -> `leasepb.Lease`. */

import { ProtoReader } from '../../etcd/proto/reader.ts';
import type { ProtoWriter } from '../../etcd/proto/writer.ts';
import type { Lease } from '../../store/types.ts';
import type { Entry } from './bolt-pages.ts';
import { encodeNumber, validNumber } from './etcd-number.ts';

/** @throws MalformedMessage */
export function decodeEtcdLease({ value }: Entry): Lease {
  const reader = new ProtoReader(value);
  let id = 0n;
  let ttlSeconds = 0;
  for (let tag = reader.tag(); tag !== 0; tag = reader.tag()) {
    if (tag === 8) id = reader.bigint();
    else if (tag === 16) ttlSeconds = validNumber(reader.integer());
    else reader.skip(tag);
  }
  // Ignore the remaining TTL. A new cluster gives every lease its full TTL.
  return { id, ttlSeconds, remainingSeconds: ttlSeconds, epoch: 1 };
}

export function encodeEtcdLease(writer: ProtoWriter, { id, ttlSeconds }: Lease): Entry {
  writer.integer(2, ttlSeconds);
  writer.bigint(1, id);
  return { key: encodeNumber(id), value: writer.finish() };
}
