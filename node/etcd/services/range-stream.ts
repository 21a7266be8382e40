/** `KV.RangeStream`: streams a range in parts at one revision, so that neither side holds all of it in memory. */

import protobuf from 'protobufjs';
import { isInMemory } from '../../admission/chunk.ts';
import { type Bytes, toBuffer } from '../../admission/spliced-bytes.ts';
import { maxHeldResultBytes, streamChunks } from '../../admission/streamed-response.ts';
import type { ReadOptions } from '../../server/api/types.ts';
import { resultBytes } from '../../store/commands/index.ts';
import { rangeAfter } from '../../store/keys/index.ts';
import { chunksOf, extentOf, totalBytes } from '../../store/read/index.ts';
import type { Range, RangeResult } from '../../store/types.ts';
import type { EtcdContext } from '../context.ts';
import type { Call } from '../grpc/call.ts';
import type { Send } from '../grpc/method.ts';
import { Code, GrpcError } from '../grpc/status.ts';
import type { RangeRequest } from '../proto/kv-requests.ts';
import type { RangePart } from '../proto/kv-responses.ts';
import { encodeItems } from '../proto/page-encoders.ts';
import { toRange } from './kv-commands.ts';

const FIRST_PART_KEYS = 10;
const NO_SORT_ORDER = 0;

export async function rangeStream(
  etcd: EtcdContext,
  request: RangeRequest,
  call: Call,
  send: Send<RangePart>,
): Promise<void> {
  const range = toRange(request);
  // Like etcd, accept a sort target that comes without an order. It means ascending.
  if ((range.sort !== null && request.sortOrder !== NO_SORT_ORDER) || hasBounds(range)) {
    throw new GrpcError(Code.Unimplemented, 'etcdserver: range stream does not support sorting or revision filters');
  }
  const consistency = request.serializable ? 'serializable' : 'linearizable';
  if (consistency === 'linearizable') etcd.assertServesAllCalls(call);
  const options: ReadOptions = { timeoutMs: call.timeoutMs, request: call.request, consistency, encode: encodeItems };
  return (range.sort === null ? streamParts : streamSorted)(etcd, range, options, call, send);
}

/** The connection accounts for the result from the time it is sent. */
function read(etcd: EtcdContext, range: Range, options: ReadOptions, call: Call): Promise<RangeResult> {
  return call.request.releaseAfter(() => etcd.memberOf(call).perform('range', range, options));
}

async function streamParts(
  etcd: EtcdContext,
  range: Range,
  options: ReadOptions,
  call: Call,
  send: Send<RangePart>,
): Promise<void> {
  // The key limit adapts too late if small values are followed by large ones.
  const maxBytes = 2 * etcd.limits.maxRequestBytes;
  let partKeys = FIRST_PART_KEYS;
  let part = await read(etcd, { ...range, maxBytes, limit: lowerLimit(partKeys, range.limit) }, options, call);
  const { revision: storeRevision, count } = part;
  const revision = range.revision === 0 ? storeRevision : range.revision;
  for (let sent = 0; ;) {
    const { itemCount, lastKey } = extentOf(part);
    sent += itemCount;
    if (!part.more || sent === range.limit || call.isOver) break;
    partKeys = nextPartKeys(partKeys, resultBytes(part), etcd.limits.maxRequestBytes);
    const drained = send({ header: null, encodedItems: encodedItemsOf(part), more: false, count: 0 });
    // The next read may have to wait for memory, and must not keep these items meanwhile.
    part = { ...part, items: [], encoded: [] };
    await drained;
    const limit = lowerLimit(partKeys, range.limit === null ? null : range.limit - sent);
    const next = { ...range, ...rangeAfter(range, lastKey!), revision, maxBytes, limit };
    part = await read(etcd, next, { ...options, consistency: 'serializable' }, call);
  }
  await send({ header: etcd.header(storeRevision), encodedItems: encodedItemsOf(part), more: part.more, count });
}

/** Sorting needs the whole range, so a sorted range is read as in `KV.Range`, and only sent in parts. */
async function streamSorted(
  etcd: EtcdContext,
  range: Range,
  options: ReadOptions,
  call: Call,
  send: Send<RangePart>,
): Promise<void> {
  const { memory, clock } = etcd.member.admission;
  const whole = await etcd
    .memberOf(call)
    .perform('range', range, { ...options, maxHeldBytes: maxHeldResultBytes(memory) });
  const pages = whole.encoded === undefined ? encodedItemsOf(whole) : chunksOf(whole.encoded);
  let partKeys = FIRST_PART_KEYS;
  // The last part is withheld, because it carries the totals.
  let encodedItems: Bytes[] = [];
  const sendPage = (page: Bytes): Promise<void> | undefined => {
    let drained: Promise<void> | undefined;
    for (let rest = page; rest.length > 0; partKeys *= 2) {
      if (encodedItems.length > 0) drained = send({ header: null, encodedItems, more: false, count: 0 });
      const partBytes = bytesOfFirstItems(rest, partKeys);
      encodedItems = [rest.subarray(0, partBytes)];
      rest = rest.subarray(partBytes);
    }
    return drained;
  };
  if (isInMemory(pages)) {
    // The connection takes over all parts at once, so that it frees them if the client stalls.
    call.request.hold(-Math.min(call.request.heldBytes, totalBytes(pages)));
    for (const page of pages) void sendPage(page);
  } else await streamChunks(pages, call.request, clock, sendPage);
  void send({ header: etcd.header(whole.revision), encodedItems, more: whole.more, count: whole.count });
}

function bytesOfFirstItems(page: Bytes, itemCount: number): number {
  if (itemCount >= page.length) return page.length;
  const reader = protobuf.Reader.create(toBuffer(page));
  for (let n = 0; n < itemCount && reader.pos < reader.len; n += 1) reader.skipType(reader.uint32() & 7);
  return reader.pos;
}

/** For a result that was read without `maxHeldBytes`, or has no pages. */
function encodedItemsOf({ items, encoded }: RangeResult): Bytes[] {
  return encoded === undefined ? [encodeItems(items, 'KeyValues')] : (chunksOf(encoded) as Bytes[]);
}

function hasBounds(range: Range): boolean {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = range;
  return minModRevision + minCreateRevision > 0 || maxModRevision !== null || maxCreateRevision !== null;
}

function lowerLimit(keys: number, limit: number | null): number {
  return limit === null ? keys : Math.min(keys, limit);
}

/**
 * The key limit for the next part: halved if the last part exceeded `maxBytes`, and doubled if it used at most half.
 */
function nextPartKeys(keys: number, bytes: number, maxBytes: number): number {
  if (bytes > maxBytes) return Math.max(1, Math.floor(keys / 2));
  return bytes * 2 <= maxBytes ? keys * 2 : keys;
}
