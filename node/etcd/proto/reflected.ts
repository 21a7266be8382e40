/**
 * Codecs for infrequent messages, built by protobufjs from the .proto files, which are loaded on first use. Fields keep
 * their .proto names. int64 and uint64 map to bigint, bytes to Buffer, and enums to numbers. Absent fields have their
 * default value (null for messages).
 */
import { readFileSync } from 'node:fs';
import protobuf from 'protobufjs';
import type { ProtoWriter } from './writer.ts';

const files = [
  'kv.proto',
  'auth.proto',
  'rpc.proto',
  'v3lock.proto',
  'v3election.proto',
  'health.proto',
  'reflection.proto',
  'reflection_v1alpha.proto',
];

let loaded: protobuf.Root | null = null;

/** All types in the .proto files, for reflection, the JSON gateway and tests. */
export function protoRoot(): protobuf.Root {
  if (loaded !== null) return loaded;
  const root = new protobuf.Root();
  for (const file of files) {
    const text = readFileSync(new URL(file, import.meta.url), 'utf8');
    protobuf.parse(text, root, { keepCase: true });
  }
  root.resolveAll();
  loaded = root;
  return root;
}

export type ReflectedCodec<T> = {
  readonly decode: (bytes: Buffer) => T;
  readonly encode: (writer: ProtoWriter, message: T) => void;
};

const asObject: protobuf.IConversionOptions = { longs: BigInt, bytes: Buffer, defaults: true, arrays: true };

/** @param T the TypeScript type of the message `name`; fields may be omitted when encoding */
export function reflected<T extends object>(name: string): ReflectedCodec<T> {
  let type: protobuf.Type | null = null;
  const lookup = (): protobuf.Type => {
    type ??= protoRoot().lookupType(name);
    return type;
  };
  return {
    decode: (bytes) => lookup().toObject(lookup().decode(bytes), asObject) as T,
    encode: (writer, message) => writer.raw(lookup().encode(lookup().fromObject(message)).finish()),
  };
}
