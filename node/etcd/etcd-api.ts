/**
 * A member's etcd v3 API. The same methods are served over gRPC and, as JSON, over HTTP/1.1. It shares the client port
 * with the HTTP API:
 *
 *     const { grpc, gateway } = createEtcdApi(options, assertSameOrigin);
 *     await startHttpServer({ …, http2: new Http2Server({ service: grpc, … }) });
 */
import type { IncomingHttpHeaders } from 'node:http';
import { RateLimitedLog } from '../../platform/runtime/rate-limited-log.ts';
import { EtcdContext, type EtcdOptions } from './context.ts';
import { errorOf, etcdError } from './errors.ts';
import { Gateway } from './gateway/gateway.ts';
import type { Call } from './grpc/call.ts';
import type { Method } from './grpc/method.ts';
import { GrpcServer } from './grpc/server.ts';
import { type Code, codeName, deadlineExceeded } from './grpc/status.ts';
import { holdCalls } from './hold-calls.ts';
import { LeaderMonitor } from './leader-monitor.ts';
import { isLeaderlessWrite } from './leaderless-writes.ts';
import type { LockCalls } from './lock-calls.ts';
import { allMethods } from './methods.ts';
import { trackIfMovable } from './movable-calls.ts';
import { isStreamedList, StreamedLists } from './streamed-lists.ts';

/** How far a gRPC message may exceed the request size limit. */
const GRPC_OVERHEAD_BYTES = 512 * 1024;
const FAILURE_LINES_PER_METHOD_AND_MINUTE = 10;

export type EtcdApi = {
  readonly grpc: GrpcServer;
  readonly gateway: Gateway;
  readonly lockCalls: LockCalls;
  readonly lists: StreamedLists;
};

/** @param assertSameOrigin the HTTP API's cross-origin check, reused by the gateway */
export function createEtcdApi(options: EtcdOptions, assertSameOrigin: (headers: IncomingHttpHeaders) => void): EtcdApi {
  const { limits, member, mover, meter, observe: onCall } = options;
  const etcd = new EtcdContext(options);
  const served = options.started === undefined ? allMethods(etcd) : holdCalls(allMethods(etcd), options.started);
  const leader = new LeaderMonitor(member, etcd.mode, limits.electionTimeoutMs, options.started);
  const methods = leader.holdDuringElections(meter?.attach(served) ?? served);
  const failures = new RateLimitedLog(
    (fields) => options.log('error', 'etcd_request_failed', fields),
    member.admission.clock,
    FAILURE_LINES_PER_METHOD_AND_MINUTE,
  );
  const log = (cause: unknown, path: string): void => failures.log(path, () => ({ err: cause, path }));
  const onStart = meter?.started.bind(meter);
  const observe = (path: string, code: Code, seconds: number): void => {
    onCall?.(path, codeName(code), seconds);
    meter?.ended(path, code, seconds);
  };
  const lists = new StreamedLists();
  const before = (call: Call, kind: Method['kind']): void => {
    if (kind === 'Bidi' || kind === 'Pipelined') member.admission.clients.admitStream(call.request.client);
    if (kind !== 'Unary') trackIfMovable(call, mover);
    leader.admit(call);
    if (isStreamedList(call)) lists.admit(call);
  };
  const grpc = new GrpcServer({
    methods,
    admission: member.admission,
    limits: {
      maxMessageBytes: limits.maxRequestBytes + GRPC_OVERHEAD_BYTES,
      maxCalls: limits.maxCalls,
      maxTimeoutMs: limits.requestTimeoutMs,
    },
    before,
    errorOf: (error, call) => (isLeaderlessWrite(error, call) ? deadlineExceeded() : errorOf(error, call, log)),
    onStart,
    observe,
    stopped: etcdError('stopped'),
    outlastsClose: isStreamedList,
    tooMany: etcdError('tooManyRequests'),
    overloaded: etcdError('overloaded'),
  });
  const gateway = new Gateway({ etcd, methods, assertSameOrigin, before, onStart, observe, log });
  return { grpc, gateway, lockCalls: etcd.lockCalls, lists };
}
