/** Receives the single request message of a call, and starts the handler as soon as it arrives. */
import { UNRESERVED_BODY_BYTES, Upload } from '../../admission/upload.ts';
import type { Receiver, Stream } from '../../http2/stream.ts';
import type { Call } from './call.ts';
import { MessageReader, soleMessage } from './message-reader.ts';
import { Code, GrpcError } from './status.ts';

/** The limits and callbacks that the gRPC server provides. */
export type UnaryRequestHandler<M> = {
  readonly maxMessageBytes: number;
  take(stream: Stream, call: Call, method: M, message: Buffer): void;
  fail(stream: Stream, call: Call, error: unknown): void;
  closed(call: Call): void;
};

export class UnaryRequest<M> implements Receiver {
  readonly #stream: Stream;
  readonly #call: Call;
  readonly #method: M;
  readonly #handler: UnaryRequestHandler<M>;
  #partial: { readonly reader: MessageReader; readonly upload: Upload; isReserved: boolean } | null = null;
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
      if (this.#partial === null) this.#call.request.hold(message.length);
      else this.#partial.upload.complete(message.length);
      this.#handler.take(this.#stream, this.#call, this.#method, message);
    } catch (error) {
      this.#fail(error);
    }
  }

  end(): void {
    if (!this.#isTaken) this.#fail(new GrpcError(Code.Internal, 'grpc: the call ended before its message'));
  }

  closed(): void {
    this.#isTaken = true;
    this.#partial?.reader.release();
    this.#handler.closed(this.#call);
  }

  #messageOf(chunk: Buffer): Buffer | null {
    const { maxMessageBytes } = this.#handler;
    if (this.#partial === null) {
      const message = soleMessage(chunk, maxMessageBytes);
      if (message !== null) return message;
      const upload = new Upload(this.#call.request, (error) => this.#fail(error));
      const reader = new MessageReader(maxMessageBytes, this.#call.encoding, upload);
      this.#partial = { reader, upload, isReserved: false };
    }
    const { reader, upload, isReserved } = this.#partial;
    reader.push(chunk);
    const message = reader.next();
    if (message === null) reader.charge();
    else reader.release();
    if (!isReserved && reader.announcedBytes > UNRESERVED_BODY_BYTES) {
      this.#partial.isReserved = true;
      this.#receiveWhenReserved(reader, upload);
    }
    return message;
  }

  #receiveWhenReserved(reader: MessageReader, upload: Upload): void {
    const receive = (): void => {
      reader.allocateAnnounced();
      this.#stream.resume(reader.announcedBytes);
    };
    this.#stream.pause();
    const waiting = upload.reserve(reader.announcedBytes);
    if (waiting === undefined) receive();
    else waiting.then(receive, (error) => this.#isTaken || this.#fail(error)).catch(this.#call.request.client.contain);
  }

  #fail(error: unknown): void {
    this.#isTaken = true;
    this.#handler.fail(this.#stream, this.#call, error);
  }
}
