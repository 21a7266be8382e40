/** All RPCs in the .proto files, so that a new RPC is compared without being listed. */
import protobuf from 'protobufjs';
import { gatewayRoutes } from '../../../node/etcd/gateway/routes.ts';
import { protoRoot } from '../../../node/etcd/proto/reflected.ts';

export type Rpc = {
  /** Such as `KV.Range`. */
  readonly name: string;
  readonly grpcPath: string;
  readonly gatewayPaths: readonly string[];
  readonly requestType: protobuf.Type;
  readonly responseType: protobuf.Type;
  readonly streamsRequests: boolean;
  readonly streamsResponses: boolean;
};

export const rpcs: readonly Rpc[] = rpcsIn(protoRoot());

export function rpcNamed(name: string): Rpc {
  return rpcs.find((rpc) => rpc.name === name)!;
}

function rpcsIn(parent: protobuf.ReflectionObject): Rpc[] {
  if (!(parent instanceof protobuf.Service)) {
    return parent instanceof protobuf.Namespace ? parent.nestedArray.flatMap(rpcsIn) : [];
  }
  return parent.methodsArray.map((method) => {
    const grpcPath = `/${parent.fullName.slice(1)}/${method.name}`;
    return {
      name: `${parent.name}.${method.name}`,
      grpcPath,
      gatewayPaths: [...gatewayRoutes].filter(([, route]) => route.method === grpcPath).map(([path]) => `/v3/${path}`),
      requestType: method.resolvedRequestType!,
      responseType: method.resolvedResponseType!,
      streamsRequests: method.requestStream === true,
      streamsResponses: method.responseStream === true,
    };
  });
}
