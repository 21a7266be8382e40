/** Receives the messages of a call that responds to each message separately, with backpressure. */
import type { Receiver, Stream } from '../../http2/stream.ts';
import type { Call } from './call.ts';
import { type MessageReader, soleMessage } from './message-reader.ts';
import type { Method } from './method.ts';
import type { StreamReply } from './reply.ts';

/** The limits and callbacks that the gRPC server provides. */
export type PipelinedRequestHandler = {
  readonly maxMessageBytes: number;
  /** @param fail is called if the client stalls within a message while its memory is needed */
  readerOf(call: Call, fail: (error: Error) => void): MessageReader;
  /** @param error the failure; null if every message got a response or the client disconnected */
  ended(call: Call, reply: StreamReply, error: unknown): void;
  closed(call: Call): void;
};

/** Maximum number of concurrent messages per call, beyond which backpressure applies. */
const MAX_RUNNING = 128;
/** A connection with many calls gets fewer concurrent messages for each. */
const MAX_RUNNING_PER_CLIENT = 4096;
/** The limits above bound the memory of messages up to this size. A keep-alive has at most 11 bytes. */
const SMALL_MESSAGE_BYTES = 256;

export class PipelinedRequests implements Receiver {
  readonly #stream: Stream;
  readonly #call: Call;
  readonly #run: (Method & { readonly kind: 'Pipelined' })['run'];
  readonly #reply: StreamReply;
  readonly #handler: PipelinedRequestHandler;
  #reader: MessageReader | null = null;
  #running = 0;
  #hasLargeMessage = false;
  /** Whether the client has sent its last message. */
  #isEnded = false;
  #isTerminated = false;

  constructor(
    stream: Stream,
    call: Call,
    { run }: Method & { readonly kind: 'Pipelined' },
    reply: StreamReply,
    handler: PipelinedRequestHandler,
  ) {
    this.#stream = stream;
    this.#call = call;
    this.#run = run;
    this.#reply = reply;
    this.#handler = handler;
  }

  data(chunk: Buffer): void {
    if (this.#isTerminated) return;
    const { maxMessageBytes } = this.#handler;
    const sole = this.#reader === null && this.#hasCapacity ? soleMessage(chunk, maxMessageBytes) : null;
    if (sole !== null) {
      this.#respond(sole);
      return;
    }
    this.#reader ??= this.#handler.readerOf(this.#call, this.#failed);
    this.#reader.push(chunk);
    this.#takeWaiting(this.#reader);
  }

  end(): void {
    this.#isEnded = true;
    this.#endIfIdle();
  }

  closed(): void {
    this.#terminate(null);
    this.#handler.closed(this.#call);
  }

  get #hasCapacity(): boolean {
    if (this.#hasLargeMessage) return false;
    return this.#running < Math.min(MAX_RUNNING, MAX_RUNNING_PER_CLIENT / this.#call.request.client.requestCount);
  }

  #takeWaiting(reader: MessageReader): void {
    try {
      while (this.#hasCapacity && !this.#isTerminated) {
        const message = reader.next();
        if (message === null) break;
        this.#respond(message);
      }
      reader.charge();
    } catch (error) {
      this.#terminate(error);
    }
    if (this.#hasCapacity) this.#stream.resume();
    else this.#stream.pause();
  }

  #respond(message: Buffer): void {
    this.#running += 1;
    const { request } = this.#call;
    request.requestBytes += message.length;
    const responding =
      message.length > SMALL_MESSAGE_BYTES
        ? this.#respondToLarge(message).catch(this.#failed)
        : this.#run(message, this.#call).then(this.#succeeded, this.#failed);
    responding.catch(request.client.contain);
  }

  /** Holds back the next message, because one compressed frame can contain several of the maximum size. */
  async #respondToLarge(message: Buffer): Promise<void> {
    const { request } = this.#call;
    this.#hasLargeMessage = true;
    request.hold(message.length);
    const frame = await this.#run(message, this.#call);
    await request.takeInputTurn();
    request.hold(-message.length);
    this.#hasLargeMessage = false;
    this.#succeeded(frame);
  }

  readonly #succeeded = (frame: Buffer): void => {
    const { client, budget } = this.#call.request;
    client.noteServed(budget.clock.nowMs());
    // A message counts as running until the connection can accept more responses, which throttles a client that does
    // not read them.
    const hasCapacity = this.#reply.send(frame);
    if (hasCapacity === undefined) this.#done();
    else hasCapacity.then(this.#done).catch(client.contain);
  };

  readonly #failed = (error: unknown): void => this.#terminate(error);

  readonly #done = (): void => {
    this.#running -= 1;
    if (this.#reader !== null && !this.#isTerminated) this.#takeWaiting(this.#reader);
    this.#endIfIdle();
  };

  #endIfIdle(): void {
    if (this.#isEnded && this.#running === 0) this.#terminate(null);
  }

  #terminate(error: unknown): void {
    if (this.#isTerminated) return;
    this.#isTerminated = true;
    this.#reader?.release();
    this.#handler.ended(this.#call, this.#reply, error);
  }
}
