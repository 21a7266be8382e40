/**
 * Sends the responses of a watch stream. etcd's Go client reassembles only consecutive fragments: if another watch's
 * response comes between them, the client loses either that response or the earlier fragments. Other watches therefore
 * wait until the last fragment is sent. Their responses keep their order, because a client applies a progress response
 * to every watch whose cancellation it has not seen.
 */
import type { Bytes } from '../../../admission/spliced-bytes.ts';
import type { Send } from '../../grpc/method.ts';
import type { WatchResponse } from '../../proto/watch-codec.ts';

export class WatchReplies {
  /** The highest revision of any response so far. */
  highestRevision = 0;
  readonly #send: Send<WatchResponse>;
  /** The watch that is in the middle of sending fragments. */
  #fragmentedId: number | null = null;
  readonly #waiting: (() => void)[] = [];

  constructor(send: Send<WatchResponse>) {
    this.#send = send;
  }

  /** Under backpressure, returns a promise that resolves when more can be sent. */
  readonly send: Send<WatchResponse> = (response, more) => {
    this.highestRevision = Math.max(this.highestRevision, response.header.revision);
    if ((this.#fragmentedId ?? response.watchId) !== response.watchId) return this.#sendLater(response, more);
    this.#fragmentedId = response.fragment === true ? response.watchId : null;
    try {
      return this.#send(response, more);
    } finally {
      if (this.#fragmentedId === null && this.#waiting.length > 0) for (const send of this.#waiting.splice(0)) send();
    }
  };

  #sendLater(response: WatchResponse, more?: readonly Bytes[]): Promise<void> {
    return new Promise((resolve) => {
      // The inner promise turns an exception into a rejection of this response alone.
      this.#waiting.push(() => resolve(new Promise<void>((sent) => sent(this.send(response, more)))));
    });
  }
}
