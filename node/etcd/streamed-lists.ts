/**
 * The open `RangeStream` calls of one member. Other streams last until someone ends them, and their clients resume them.
 * A list ends by itself, and Kubernetes does not retry it, so a stopping member finishes it.
 */
import { etcdError } from './errors.ts';
import type { Call } from './grpc/call.ts';

export function isStreamedList({ path }: Call): boolean {
  return path === '/etcdserverpb.KV/RangeStream';
}

export class StreamedLists {
  readonly #calls = new Set<Call>();
  #finished: PromiseWithResolvers<void> | null = null;
  #isEnded = false;

  /** Tracks a call until its whole response is sent. @throws GrpcError after `end` */
  admit(call: Call): void {
    if (this.#isEnded) throw etcdError('stopped');
    this.#calls.add(call);
    call.onClose(() => {
      this.#calls.delete(call);
      if (this.#calls.size === 0) this.#finished?.resolve();
    });
  }

  /** Resolves when no list is open. Only for a stopping member, because it resolves only once. */
  finished(): Promise<void> {
    this.#finished ??= Promise.withResolvers();
    if (this.#calls.size === 0) this.#finished.resolve();
    return this.#finished.promise;
  }

  /** Fails current and future lists. A client gets the error after the parts that were already sent. */
  end(): void {
    this.#isEnded = true;
    for (const call of this.#calls) call.cancel(etcdError('stopped'));
  }

  /** Closes the connections of the clients that have not read the end of their list. */
  disconnectReaders(): void {
    for (const { request } of this.#calls) request.client.disconnect();
  }
}
