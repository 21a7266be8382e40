/** Multiplexes many watches over one `Watch.Watch` stream. The caller chooses the watch IDs. */
import type { ClientHttp2Stream } from 'node:http2';
import { BufferBudget } from '../../node/etcd/grpc/buffer-budget.ts';
import { MessageReader } from '../../node/etcd/grpc/message-reader.ts';
import { Code, GrpcError } from '../../node/etcd/grpc/status.ts';
import { reflected } from '../../node/etcd/proto/reflected.ts';
import type { Message } from '../../node/etcd/testing/grpc-client.ts';
import type { EtcdClient } from './etcd-client.ts';
import { requestFrame } from './request-frame.ts';

export type WatchReply = {
  readonly header: { readonly revision: bigint };
  readonly watch_id: bigint;
  readonly created: boolean;
  readonly canceled: boolean;
  readonly cancel_reason: string;
  readonly events: readonly {
    readonly kv: { readonly value: Buffer; readonly version: bigint; readonly mod_revision: bigint };
  }[];
};

const watchReply = reflected<WatchReply>('etcdserverpb.WatchResponse');
const MAX_REPLY_BYTES = 2 ** 30;

export class WatchStream {
  readonly #stream: ClientHttp2Stream;

  /** @param onEnd called when the member ends the stream or the connection is lost */
  constructor(client: EtcdClient, onReply: (reply: WatchReply) => void, onEnd: () => void = () => {}) {
    this.#stream = client.open('Watch/Watch');
    const budget = new BufferBudget(
      MAX_REPLY_BYTES,
      new GrpcError(Code.ResourceExhausted, 'response exceeds the buffer limit'),
    );
    const reader = new MessageReader(MAX_REPLY_BYTES, 'identity', budget);
    this.#stream.on('data', (chunk: Buffer) => {
      reader.push(chunk);
      for (let message = reader.next(); message !== null; message = reader.next()) onReply(watchReply.decode(message));
    });
    this.#stream.on('error', () => {});
    this.#stream.on('close', onEnd);
  }

  /** @param request fields of `WatchCreateRequest`, such as `key` */
  watch(id: number, request: Message): void {
    this.#stream.write(requestFrame('WatchRequest', { create_request: { watch_id: id, ...request } }));
  }
}
