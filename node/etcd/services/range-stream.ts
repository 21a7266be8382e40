/** `KV.RangeStream`: streams a range in parts at one revision, so that neither side holds all of it in memory. */
import { rangeAfter } from '../../store/key-range.ts';
import type { Range, RangeResult } from '../../store/types.ts';
import type { EtcdContext } from '../context.ts';
import type { Call } from '../grpc/call.ts';
import type { Send } from '../grpc/method.ts';
import { Code, GrpcError } from '../grpc/status.ts';
import type { RangeRequest } from '../proto/kv-requests.ts';
import type { RangePart } from '../proto/kv-responses.ts';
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
  if (consistency === 'linearizable') etcd.assertNotLearner();
  const options = { timeoutMs: call.timeoutMs, consistency } as const;
  if (range.sort !== null) return sendInParts(etcd, await etcd.memberOf(call).range(range, options), call, send);
  const first = await etcd.memberOf(call).range({ ...range, limit: lowerLimit(FIRST_PART_KEYS, range.limit) }, options);
  const revision = range.revision === 0 ? first.revision : range.revision;
  let part = first;
  let sent = 0;
  let partKeys = FIRST_PART_KEYS;
  for (;;) {
    sent += part.items.length;
    const isLast = !part.more || sent === range.limit || call.isOver;
    if (isLast) break;
    await send({ header: null, items: part.items, more: false, count: 0 });
    partKeys = nextPartKeys(partKeys, part, etcd.limits.maxRequestBytes);
    const left = range.limit === null ? null : range.limit - sent;
    const rest = rangeAfter(range, part.items.at(-1)!.key);
    const next = { ...range, ...rest, revision, limit: lowerLimit(partKeys, left) };
    part = await etcd.memberOf(call).range(next, { ...options, consistency: 'serializable' });
  }
  await send({ header: etcd.header(first.revision), items: part.items, more: part.more, count: first.count });
}

/** Sorting needs the whole range, so a sorted range is read at once, as in `KV.Range`, and only sent in parts. */
async function sendInParts(etcd: EtcdContext, whole: RangeResult, call: Call, send: Send<RangePart>): Promise<void> {
  let from = 0;
  for (let partKeys = FIRST_PART_KEYS; from + partKeys < whole.items.length; ) {
    if (call.isOver) return;
    const items = whole.items.slice(from, from + partKeys);
    await send({ header: null, items, more: false, count: 0 });
    from += partKeys;
    partKeys = nextPartKeys(partKeys, { ...whole, items }, etcd.limits.maxRequestBytes);
  }
  const { revision, more, count } = whole;
  await send({ header: etcd.header(revision), items: whole.items.slice(from), more, count });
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
function nextPartKeys(keys: number, { items }: RangeResult, maxBytes: number): number {
  let bytes = 0;
  for (const { key, value } of items) bytes += key.length + value.length;
  if (bytes > maxBytes) return Math.max(1, Math.floor(keys / 2));
  return bytes * 2 <= maxBytes ? keys * 2 : keys;
}
