/** Everything that a client can call, derived from the .proto files and the route tables. */
import type protobuf from 'protobufjs';
import { gatewayRoutes } from '../../../node/etcd/gateway/routes.ts';
import { routes } from '../../../node/http-api/routes.ts';
import type { Draw } from './draw.ts';
import { drawHttpRequest, type Request } from './http-request.ts';
import { drawMessage, fieldsOf } from './proto-message.ts';
import { rpcs } from './rpcs.ts';

export type Operation = {
  readonly name: string;
  readonly api: 'Grpc' | 'Gateway' | 'Http';
  /**
   * Root runs the administration that must not disturb other clients, such as snapshots and compaction. The rest, such
   * as removing a member, would rightly disturb them. It comes from the unprivileged user, whom the member must refuse.
   */
  readonly user: 'root' | 'careless';
  /** How often to draw the operation. More options need more draws. */
  readonly weight: number;
  readonly streamsRequests: boolean;
  /** @param draws one for each message */
  draw(draws: readonly Draw[], parameters: readonly string[]): Request;
};

const HARMLESS_ADMINISTRATION = /^(Compact|Defragment|Snapshot|Hash|HashKV|(Auth)?Status|(User|Role)(Get|List))$/;
/** From one millisecond to the longest timeout that gRPC can express. */
const GRPC_TIMEOUTS = ['1m', '1S', '90S', '99999999H'];
const MAX_STREAM_BYTES = 16 << 20;

export const operations: readonly Operation[] = [
  ...[...rpcs].map(([path, rpc]) => rpcOperation('Grpc', path, rpc)),
  ...[...gatewayRoutes].map(([path, { method }]) => rpcOperation('Gateway', `/v3/${path}`, rpcs.get(method)!)),
  ...routes.flatMap(({ path, methods, access }) =>
    Object.keys(methods).map((method) => {
      const isHarmless = method === 'GET' || path === '/v1/compact';
      return httpOperation(method, path, access === 'Administrator' && isHarmless ? 'root' : 'careless');
    }),
  ),
  // These routes are in no table.
  ...['GET', 'PUT', 'DELETE'].map((method) => httpOperation(method, '/v1/kv/:key', 'careless')),
  httpOperation('GET', '/health', 'careless'),
];

export function operationNamed(name: string): Operation {
  const operation = operations.find((each) => each.name === name);
  if (operation === undefined) throw new Error(`no operation is named ${name}`);
  return operation;
}

export function rpcRequest(api: 'Grpc' | 'Gateway', path: string, type: protobuf.Type, messages: object[]): Request {
  const parts = messages.flatMap((fields) => {
    const message = type.fromObject(fields);
    if (api === 'Gateway') return [Buffer.from(JSON.stringify(message))];
    const bytes = type.encode(message).finish();
    const head = Buffer.alloc(5);
    head.writeUInt32BE(bytes.length, 1);
    return [head, bytes];
  });
  const headers = api === 'Grpc' ? { 'content-type': 'application/grpc', te: 'trailers' } : {};
  return { method: 'POST', path, headers, body: Buffer.concat(parts), content: messages[0] };
}

function rpcOperation(api: 'Grpc' | 'Gateway', path: string, rpc: protobuf.Method): Operation {
  const type = rpc.resolvedRequestType!;
  return {
    name: api === 'Grpc' ? path.slice(1) : `POST ${path}`,
    api,
    user: HARMLESS_ADMINISTRATION.test(rpc.name) ? 'root' : 'careless',
    weight: Math.min(16, fieldsOf(type).size) ** 2 / (api === 'Grpc' ? 1 : 4) + 1,
    streamsRequests: rpc.requestStream === true,
    draw: (draws) => {
      const first = draws[0]!;
      const messages = [drawMessage(type, first)];
      const messageBytes = draws.length === 1 ? 0 : rpcRequest(api, path, type, messages).body.length;
      for (const draw of draws.slice(1, Math.ceil(MAX_STREAM_BYTES / messageBytes)))
        messages.push(drawMessage(type, draw));
      const request = rpcRequest(api, path, type, messages);
      if (!first.hasOption()) return request;
      const headers = { ...request.headers, 'grpc-timeout': first.shape.pick(GRPC_TIMEOUTS), hasleader: 'true' };
      return { ...request, headers };
    },
  };
}

function httpOperation(method: string, path: string, user: Operation['user']): Operation {
  return {
    name: `${method} ${path}`,
    api: 'Http',
    user,
    weight: /^\/v1\/(kv|txn|watch)$/.test(path) ? 30 : 1,
    streamsRequests: false,
    draw: ([draw], parameters) => drawHttpRequest(method, path, parameters, draw!),
  };
}
