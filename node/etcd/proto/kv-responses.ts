/** Encodes `etcdserverpb.KV` responses directly from the store's results. */
import type { Bytes } from '../../admission/spliced-bytes.ts';
import type { DeleteRangeResult, PutResult, RangeResult, TxnResult } from '../../store/types.ts';
import { encodeHeader, type Header } from './header.ts';
import { encodeKeyValue, encodeKeyValues } from './key-value-codec.ts';
import type { ProtoWriter } from './writer.ts';

/** A response. Inside a transaction, the header contains only the revision. */
export type Reply<Result> = { readonly header: Header | number; readonly result: Result };

export function encodeRangeResponse(writer: ProtoWriter, { header, result }: Reply<RangeResult>): void {
  writer.integer(4, result.count);
  writer.bool(3, result.more);
  if (result.encoded) writer.attach(result.encoded.map(({ bytes }) => bytes));
  else encodeKeyValues(writer, 2, result.items);
  encodeAnyHeader(writer, header);
}

/** One part of a streamed range. Only the last part has the header and the totals. */
export type RangePart = Pick<RangeResult, 'more' | 'count'> & {
  readonly header: Header | null;
  readonly encodedItems: readonly Bytes[];
};

export function encodeRangePart(writer: ProtoWriter, { header, encodedItems, more, count }: RangePart): void {
  const end = writer.position;
  writer.integer(4, count);
  writer.bool(3, more);
  writer.attach(encodedItems);
  if (header !== null) encodeHeader(writer, header);
  writer.message(1, end);
}

export function encodePutResponse(writer: ProtoWriter, { header, result }: Reply<PutResult>): void {
  if (result.encoded) writer.attach([result.encoded.bytes]);
  else if (result.previous !== null) encodeKeyValue(writer, 2, result.previous);
  encodeAnyHeader(writer, header);
}

export function encodeDeleteRangeResponse(writer: ProtoWriter, { header, result }: Reply<DeleteRangeResult>): void {
  if (result.encoded) writer.attach(result.encoded.map(({ bytes }) => bytes));
  else encodeKeyValues(writer, 3, result.previous);
  writer.integer(2, result.deleted);
  encodeAnyHeader(writer, header);
}

export function encodeTxnResponse(writer: ProtoWriter, { header, result }: Reply<TxnResult>): void {
  for (let n = result.results.length - 1; n >= 0; n -= 1) {
    const end = writer.position;
    encodeOperation(writer, result.results[n]!);
    writer.message(3, end);
  }
  writer.bool(2, result.succeeded);
  encodeAnyHeader(writer, header);
}

function encodeOperation(writer: ProtoWriter, result: TxnResult['results'][number]): void {
  const end = writer.position;
  const header = result.revision;
  switch (result.kind) {
    case 'Range':
      encodeRangeResponse(writer, { header, result });
      return writer.message(1, end);
    case 'Put':
      encodePutResponse(writer, { header, result });
      return writer.message(2, end);
    case 'DeleteRange':
      encodeDeleteRangeResponse(writer, { header, result });
      return writer.message(3, end);
    case 'Txn':
      // etcd sets the revision only in the outermost response.
      encodeTxnResponse(writer, { header: 0, result });
      return writer.message(4, end);
    case 'Increment':
      throw new Error('the etcd API has no increment');
  }
}

function encodeAnyHeader(writer: ProtoWriter, header: Header | number): void {
  if (typeof header !== 'number') return encodeHeader(writer, header);
  const end = writer.position;
  writer.integer(3, header);
  writer.message(1, end);
}
