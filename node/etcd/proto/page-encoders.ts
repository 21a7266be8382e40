/** Encodes one page of a response's repeated field. `ProtoWriter.attach` adds the pages to the response. */
import type { Bytes } from '../../admission/spliced-bytes.ts';
import type { ItemList, KeyValue, Lease } from '../../store/types.ts';
import { encodeKeyValues } from './key-value-codec.ts';
import { ProtoWriter } from './writer.ts';

/** A usual page fits, and is then copied into a buffer of exactly its size. */
const writer = new ProtoWriter(384 << 10);

/** `RangeResponse.kvs`, `PutResponse.prev_kv` or `DeleteRangeResponse.prev_kvs` */
export function encodeItems(items: readonly KeyValue[], list: ItemList): Bytes {
  return writer.splice(() => encodeKeyValues(writer, list === 'Deleted' ? 3 : 2, items));
}

/** `LeaseTimeToLiveResponse.keys` */
export function encodeLeaseKeys(keys: readonly Buffer[]): Buffer {
  for (const key of keys.toReversed()) writer.bytesItem(5, key);
  return writer.finish();
}

/** `LeaseLeasesResponse.leases` */
export function encodeLeaseIds(leases: readonly Lease[]): Buffer {
  for (const { id } of leases.toReversed()) {
    const end = writer.position;
    writer.bigint(1, id);
    writer.message(2, end);
  }
  return writer.finish();
}
