/** `etcdserverpb.KV`. */

import { maxHeldResultBytes } from '../../admission/streamed-response.ts';
import type { ReadOptions, WriteOptions } from '../../server/api/types.ts';
import { UnknownCertificateUser } from '../../server/auth/authorized-member.ts';
import { encodeWriteResult } from '../../server/reads/paced-encoding.ts';
import { validate } from '../../store/apply/index.ts';
import { isReadOnly, payloadBytes } from '../../store/commands/index.ts';
import { countSteps, DECODED_OPERATION_BYTES } from '../../store/commands/txn-size.ts';
import type { Command, RangeResult, Txn, TxnResult } from '../../store/types.ts';
import type { EtcdContext } from '../context.ts';
import { errorOfCode, etcdError } from '../errors.ts';
import { type Call, untilAborted } from '../grpc/call.ts';
import { decoded, type Methods, serverStream, unary } from '../grpc/method.ts';
import { encodeHeader, type Header } from '../proto/header.ts';
import {
  type CompactionRequest,
  countTxnRequest,
  decodeCompactionRequest,
  decodeDeleteRangeRequest,
  decodePutRequest,
  decodeRangeRequest,
  decodeTxnRequest,
  type RangeRequest,
} from '../proto/kv-requests.ts';
import {
  encodeDeleteRangeResponse,
  encodePutResponse,
  encodeRangePart,
  encodeRangeResponse,
  encodeTxnResponse,
  type Reply,
} from '../proto/kv-responses.ts';
import { encodeItems } from '../proto/page-encoders.ts';
import { isSerializable, toCompact, toDeleteRange, toPut, toRange, toTxn } from './kv-commands.ts';
import { rangeStream } from './range-stream.ts';
import { whileCallLasts, write } from './write.ts';

/** The memory of an operation's changes and result, while a write is applied. */
const APPLIED_OPERATION_BYTES = 512;
/**
 * Only a tree that fills this share of the memory budget is charged for being applied. The heap has space to apply a
 * smaller one, and the write queue admits one large write at a time, so charging each would only halve how many can wait.
 */
const HUGE_TREE_SHARE = 2 / 3;

type DecodedTxn = { readonly command: Txn; readonly isSerializable: boolean };

export function kvMethods(etcd: EtcdContext): Methods {
  return {
    '/etcdserverpb.KV/Range': unary(decodeRangeRequest, encodeRangeResponse, (request, call) =>
      range(etcd, request, call),
    ),
    '/etcdserverpb.KV/RangeStream': serverStream(decodeRangeRequest, encodeRangePart, (request, call, send) => {
      call.markReadOnly();
      return rangeStream(etcd, request, call, send);
    }),
    '/etcdserverpb.KV/Put': unary(decodePutRequest, encodePutResponse, async (request, call) => {
      const result = await write(etcd, checked(etcd, toPut(request)), 'Put', call);
      return { header: etcd.header(result.revision), result };
    }),
    '/etcdserverpb.KV/DeleteRange': unary(
      decodeDeleteRangeRequest,
      encodeDeleteRangeResponse,
      async (request, call) => {
        const command = checked(etcd, toDeleteRange(request));
        const written = await write(etcd, command, 'DeleteRange', call, encodingOptions(call));
        const result = await encodeWriteResult(written, command, call.request, encodeItems);
        return { header: etcd.header(result.revision), result };
      },
    ),
    '/etcdserverpb.KV/Txn': unary(
      (message) => message,
      encodeTxnResponse,
      async (message, call) => {
        const result = await txn(etcd, decodeTxnWithinBudget(etcd, message, call), call);
        return { header: etcd.header(result.revision), result };
      },
    ),
    '/etcdserverpb.KV/Compact': unary(decodeCompactionRequest, encodeHeader, (request, call) =>
      compact(etcd, request, call),
    ),
  };
}

async function range(etcd: EtcdContext, request: RangeRequest, call: Call): Promise<Reply<RangeResult>> {
  call.markReadOnly();
  const consistency = request.serializable ? 'serializable' : 'linearizable';
  if (consistency === 'linearizable') etcd.assertServesAllCalls(call);
  try {
    const result = await etcd.memberOf(call).perform('range', toRange(request), readOptions(etcd, call, consistency));
    return { header: etcd.header(result.revision), result };
  } catch (error) {
    const isProbe = error instanceof UnknownCertificateUser && etcd.hasEtcdFlags && isHealthRead(request);
    throw isProbe ? etcdError('permissionDenied') : error;
  }
}

/**
 * `etcdctl endpoint health` sends this read, and counts `permission denied` as healthy. Other reads must not get that
 * error, because it does not make a client log in, and clientv3 3.5 reads without a token while it renews one.
 */
function isHealthRead({ key, rangeEnd }: RangeRequest): boolean {
  return rangeEnd.length === 0 && key.toString() === 'health';
}

function decodeTxnWithinBudget(etcd: EtcdContext, message: Buffer, call: Call): DecodedTxn {
  const { longestList, total } = decoded(countTxnRequest, message);
  if (longestList > etcd.limits.maxTxnOperations) throw etcdError('tooManyOperations', 'request_size');
  const decodedBytes = total * DECODED_OPERATION_BYTES;
  call.request.hold(decodedBytes);
  const request = decoded(decodeTxnRequest, message);
  const command = toTxn(request, etcd.limits.maxTxnOperations);
  // As in etcd, the limit applies to each path of a tree, so a tree can run a thousand times more operations.
  const steps = Math.max(countSteps(command.success), countSteps(command.failure));
  const isHugeTree =
    steps > etcd.limits.maxTxnOperations && decodedBytes > call.request.budget.limitBytes * HUGE_TREE_SHARE;
  if (isHugeTree && !isReadOnly(command)) call.request.hold(steps * APPLIED_OPERATION_BYTES);
  return { command, isSerializable: isSerializable(request) };
}

/**
 * Executes a transaction. A read-only transaction needs no log entry: it is a linearizable read, unless all of its
 * reads are serializable.
 */
async function txn(etcd: EtcdContext, request: DecodedTxn, call: Call): Promise<TxnResult> {
  const command = checked(etcd, request.command);
  const isRead = isReadOnly(command);
  const consistency = isRead && request.isSerializable ? 'serializable' : 'linearizable';
  if (consistency === 'linearizable') etcd.assertServesAllCalls(call);
  if (!isRead)
    return encodeWriteResult(
      await write(etcd, command, 'Txn', call, encodingOptions(call)),
      command,
      call.request,
      encodeItems,
    );
  call.markReadOnly();
  const result = await etcd.memberOf(call).perform('read', command, readOptions(etcd, call, consistency));
  if (result.kind === 'Failed') throw errorOfCode(result.code, result.message);
  return result;
}

function encodingOptions(call: Call): WriteOptions {
  return Object.assign(whileCallLasts(call), { encode: encodeItems });
}

function readOptions(
  etcd: EtcdContext,
  { timeoutMs, request }: Call,
  consistency: ReadOptions['consistency'],
): ReadOptions {
  const maxHeldBytes = maxHeldResultBytes(etcd.member.admission.memory);
  return { timeoutMs, request, consistency, encode: encodeItems, maxHeldBytes };
}

async function compact(etcd: EtcdContext, request: CompactionRequest, call: Call): Promise<Header> {
  const { revision } = await write(etcd, toCompact(request.revision), 'Compact', call);
  // Physical compaction of a large history is slow, so wait until the client's deadline.
  if (request.physical) await untilAborted(etcd.memberOf(call).perform('erased'), call);
  return etcd.header(revision);
}

/** Rejects an invalid command early. The store would reject it too, but only after it took up space in the log. */
function checked<C extends Command>(etcd: EtcdContext, command: C): C {
  if (payloadBytes(command) > etcd.limits.maxRequestBytes) throw etcdError('requestTooLarge', 'request_size');
  const refusal = validate(command, etcd.limits.maxTxnOperations);
  if (refusal !== null) throw errorOfCode(refusal.code, refusal.message);
  return command;
}
