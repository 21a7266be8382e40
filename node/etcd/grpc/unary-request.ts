/** Receives the single request message of a call, and starts the handler as soon as it arrives. */
import type { Receiver, Stream } from '../../http2/stream.ts';
import type { Call } from './call.ts';
import { type MessageReader, soleMessage } from './message-reader.ts';
import { Code, GrpcError } from './status.ts';

/** The limits and callbacks that the gRPC server provides. */
export type UnaryRequestHandler<M> = {
  readonly maxMessageBytes: number;
  /** @param fail is called if the client stalls within a message while its memory is needed */
  readerOf(call: Call, fail: (error: Error) => void): MessageReader;
  take(stream: Stream, call: Call, method: M, message: Buffer): void;
  fail(stream: Stream, call: Call, error: unknown): void;
  closed(call: Call): void;
};

export class UnaryRequest<M> implements Receiver {
  readonly #stream: Stream;
  readonly #call: Call;
  readonly #method: M;
  readonly #handler: UnaryRequestHandler<M>;
  #reader: MessageReader | null = null;
  #isTaken = false;

  constructor(stream: Stream, call: Call, method: M, handler: UnaryRequestHandler<M>) {
    this.#stream = stream;
    this.#call = call;
    this.#method = method;
    this.#handler = handler;
  }

  data(chunk: Buffer): void {
    if (this.#isTaken) return;
    try {
      const message = this.#messageOf(chunk);
      if (message === null) return;
      this.#isTaken = true;
      this.#call.request.requestBytes = message.length;
      this.#call.request.hold(message.length);
      this.#handler.take(this.#stream, this.#call, this.#method, message);
    } catch (error) {
      this.#fail(error);
    }
  }

  end(): void {
    if (!this.#isTaken) this.#fail(new GrpcError(Code.Internal, 'grpc: the call ended before its message'));
  }

  closed(): void {
    this.#reader?.release();
    this.#handler.closed(this.#call);
  }

  #messageOf(chunk: Buffer): Buffer | null {
    const { maxMessageBytes } = this.#handler;
    if (this.#reader === null) {
      const message = soleMessage(chunk, maxMessageBytes);
      if (message !== null) return message;
      this.#reader = this.#handler.readerOf(this.#call, (error) => this.#fail(error));
    }
    this.#reader.push(chunk);
    const message = this.#reader.next();
    if (message === null) this.#reader.charge();
    else this.#reader.release();
    return message;
  }

  #fail(error: unknown): void {
    this.#isTaken = true;
    this.#handler.fail(this.#stream, this.#call, error);
  }
}
