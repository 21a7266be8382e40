/** Encodes requests as gRPC frames. */
import { type ReflectedCodec, reflected } from '../../node/etcd/proto/reflected.ts';
import { ProtoWriter } from '../../node/etcd/proto/writer.ts';
import type { Message } from '../../node/etcd/testing/grpc-client.ts';

/** Shared by all frames, because each writer allocates a 16 KiB buffer. */
const writer = new ProtoWriter();
const codecs = new Map<string, ReflectedCodec<Message>>();

/** @param type a message of `etcdserverpb`, such as `PutRequest` */
export function requestFrame(type: string, message: Message): Buffer {
  let codec = codecs.get(type);
  if (codec === undefined) {
    codec = reflected<Message>(`etcdserverpb.${type}`);
    codecs.set(type, codec);
  }
  codec.encode(writer, message);
  return writer.finishFrame();
}
