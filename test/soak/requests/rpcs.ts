/** Every RPC in the .proto files, by path. */
import protobuf from 'protobufjs';
import { protoRoot } from '../../../node/etcd/proto/reflected.ts';

export const rpcs: ReadonlyMap<string, protobuf.Method> = new Map(
  methodsIn(protoRoot()).map((method) => [`/${method.parent!.fullName.slice(1)}/${method.name}`, method]),
);

function methodsIn(node: protobuf.ReflectionObject): protobuf.Method[] {
  if (node instanceof protobuf.Service) return node.methodsArray;
  return node instanceof protobuf.Namespace ? node.nestedArray.flatMap(methodsIn) : [];
}
