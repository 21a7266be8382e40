/**
 * Sends the responses of a watch stream. etcd's Go client reassembles only consecutive fragments: if another watch's
 * response comes between them, the client loses either that response or the earlier fragments. Other watches therefore
 * wait until the last fragment is sent.
 */
import type { Send } from '../../grpc/method.ts';
import type { WatchResponse } from '../../proto/watch-codec.ts';

export class WatchReplies {
  /** The highest revision of any response so far. */
  highestRevision = 0;
  readonly #send: Send<WatchResponse>;
  /** The watch that is in the middle of sending fragments. */
  #fragmented: { readonly watchId: number; readonly end: PromiseWithResolvers<void> } | null = null;

  constructor(send: Send<WatchResponse>) {
    this.#send = send;
  }

  /** Under backpressure, returns a promise that resolves when more can be sent. */
  readonly send: Send<WatchResponse> = (response, more) => {
    this.highestRevision = Math.max(this.highestRevision, response.header.revision);
    if (this.#mustWait(response)) return this.#sendLater(response, more);
    const isContinued = response.fragment === true;
    if (isContinued) {
      this.#fragmented ??= { watchId: response.watchId, end: Promise.withResolvers() };
    } else {
      this.#fragmented?.end.resolve();
      this.#fragmented = null;
    }
    return this.#send(response, more);
  };

  async #sendLater(response: WatchResponse, more?: readonly Buffer[]): Promise<void> {
    while (this.#mustWait(response)) await this.#fragmented!.end.promise;
    await this.send(response, more);
  }

  #mustWait({ watchId }: WatchResponse): boolean {
    return this.#fragmented !== null && this.#fragmented.watchId !== watchId;
  }
}
