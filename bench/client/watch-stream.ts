/** Multiplexes many watches over one `Watch.Watch` stream. The caller chooses the watch IDs. */

import { GrpcError } from '../../node/etcd/grpc/status.ts';
import type { Message } from '../../node/etcd/testing/grpc-client.ts';
import { etcdMethod, type Stream } from '../../standby/grpc/grpc-connection.ts';
import type { EtcdClient } from './etcd-client.ts';

export type WatchReply = {
  readonly header: { readonly revision: bigint };
  readonly watch_id: bigint;
  readonly created: boolean;
  readonly canceled: boolean;
  readonly cancel_reason: string;
  readonly events: readonly {
    readonly kv: { readonly value: Buffer; readonly version: bigint; readonly mod_revision: bigint };
    readonly prev_kv?: object | null;
  }[];
};

export class WatchStream {
  readonly #stream: Stream<Message, WatchReply>;

  /** @param onEnd called when the member ends the stream or the connection is lost */
  constructor(client: EtcdClient, onReply: (reply: WatchReply) => void, onEnd: () => void = () => {}) {
    this.#stream = client.connection.stream(etcdMethod('Watch/Watch', 'Watch'), {});
    void this.#read(onReply).then(onEnd);
  }

  async #read(onReply: (reply: WatchReply) => void): Promise<void> {
    try {
      for await (const reply of this.#stream.replies) onReply(reply);
    } catch (error) {
      if (!(error instanceof GrpcError)) throw error;
    }
  }

  /** @param request fields of `WatchCreateRequest`, such as `key` */
  watch(id: number, request: Message): void {
    this.#stream.send({ create_request: { watch_id: id, ...request } });
  }
}
