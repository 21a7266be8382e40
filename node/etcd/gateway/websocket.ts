/** Carries a streaming call of the JSON gateway over a WebSocket. Import it on first use, because it loads `ws`. */

import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { type WebSocket, WebSocketServer } from 'ws';
import { pullEach } from '../../../platform/runtime/async-iteration.ts';
import type { Scheduler } from '../../admission/scheduler.ts';
import { Transfer } from '../../admission/transfer.ts';
import { etcdError } from '../errors.ts';
import type { Call } from '../grpc/call.ts';
import { Code, GrpcError } from '../grpc/status.ts';
import { PacedSocket } from './paced-socket.ts';
import type { StreamOutput } from './stream-output.ts';

const NORMAL_CLOSURE = 1000;
/** A client that ignores the close frame must not delay a shutdown. */
const CLOSE_TIMEOUT_MS = 2000;
/** The memory of the objects of a queued message, a fragment or a chunk. */
const BUFFER_OVERHEAD_BYTES = 256;

/** The private state of `ws`. No event reports a fragment, and one of seven bytes takes as much heap as a large one. */
type Receiver = {
  readonly _buffers: readonly Buffer[];
  readonly _bufferedBytes: number;
  readonly _fragments: readonly Buffer[];
  readonly _messageLength: number;
};

/** Completes the handshake. @throws GrpcError if it is invalid, before anything has been sent */
export function acceptWebSocket(
  request: IncomingMessage,
  call: Call,
  scheduler: Scheduler,
  maxMessageBytes: number,
): WebSocketStream {
  const options = {
    noServer: true,
    clientTracking: false,
    maxPayload: maxMessageBytes,
    closeTimeout: CLOSE_TIMEOUT_MS,
    handleProtocols: (offered: Set<string>) => offered.has('Bearer') && 'Bearer',
  };
  let stream: WebSocketStream | undefined;
  let reason = 'the client has disconnected';
  new WebSocketServer(options)
    .on('wsClientError', ({ message }: Error) => {
      reason = message;
    })
    .handleUpgrade(request, request.socket, Buffer.alloc(0), (webSocket) => {
      stream = new WebSocketStream(webSocket, request.socket, call, scheduler);
    });
  if (stream === undefined) throw new GrpcError(Code.InvalidArgument, `the WebSocket handshake failed: ${reason}`);
  return stream;
}

/** Unread and unsent bytes count toward the memory budget. The messages have one consumer, which may stop at any point. */
class WebSocketStream implements StreamOutput, AsyncIterable<Buffer> {
  readonly hasStarted = true;
  readonly #webSocket: WebSocket;
  readonly #socket: Socket;
  readonly #input: PacedSocket;
  readonly #call: Call;
  readonly #unread: Transfer;
  readonly #unsent: Transfer;
  #queue: Buffer[] = [];
  #queuedBytes = 0;
  #isReading = true;
  #wake: () => void = () => {};

  constructor(webSocket: WebSocket, socket: Socket, call: Call, scheduler: Scheduler) {
    const { budget, client } = call.request;
    this.#webSocket = webSocket;
    this.#call = call;
    this.#unread = new Transfer(budget, client, 'request', () => socket.destroy());
    this.#unsent = new Transfer(budget, client, 'response', () => socket.destroy());
    this.#socket = socket;
    this.#input = new PacedSocket(socket, client, scheduler);
    // `ws` has parsed the chunk before this listener runs.
    socket.on('data', ({ length }: Buffer) => {
      this.#unread.advance(length);
      this.#chargeUnread();
    });
    webSocket.on('message', (message: Buffer) => this.#receive(message));
    webSocket.on('error', (error) => call.cancel(protocolErrorOf(error)));
    call.onAbort(() => this.#stopReading());
    call.onClose(() => {
      this.#unread.resize(0);
      this.#unsent.resize(0);
    });
  }

  get isEnded(): boolean {
    return this.#webSocket.readyState !== this.#webSocket.OPEN;
  }

  send(document: string): Promise<void> | undefined {
    const sent = Promise.withResolvers<void>();
    this.#webSocket.send(document, () => {
      this.#unsent.advance(document.length);
      this.#chargeUnsent();
      sent.resolve();
    });
    this.#chargeUnsent();
    return this.#webSocket.bufferedAmount === 0 ? undefined : sent.promise;
  }

  end(lastDocument?: string): void {
    this.#stopReading();
    if (this.isEnded) return;
    if (lastDocument !== undefined) this.#webSocket.send(lastDocument);
    this.#webSocket.close(NORMAL_CLOSURE);
  }

  [Symbol.asyncIterator](): AsyncIterator<Buffer> {
    return pullEach(
      () => this.#pull(),
      () => this.#stopReading(),
    );
  }

  /** A message stays charged until the consumer pulls the next one. */
  async #pull(): Promise<Buffer | null> {
    this.#chargeUnread();
    while (this.#isReading) {
      const message = this.#queue.shift();
      if (message !== undefined) {
        this.#queuedBytes -= message.length + BUFFER_OVERHEAD_BYTES;
        return message;
      }
      this.#input.resume();
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    return null;
  }

  #receive(message: Buffer): void {
    if (!this.#isReading) return;
    this.#call.request.requestBytes += message.length;
    this.#queuedBytes += message.length + BUFFER_OVERHEAD_BYTES;
    this.#queue.push(message);
    this.#input.pause();
    this.#wake();
  }

  /** Discards all further messages. Pings and the close frame still get their responses. */
  #stopReading(): void {
    this.#isReading = false;
    this.#queue = [];
    this.#queuedBytes = 0;
    this.#chargeUnread();
    this.#input.resume();
    this.#wake();
  }

  #chargeUnread(): void {
    const bytes = this.#socket.readableLength + incompleteMessageBytes(this.#webSocket) + this.#queuedBytes;
    try {
      if (!this.#call.isOver) this.#unread.resize(bytes);
    } catch {
      // The budget is spent, and only closing the connection frees an incomplete message.
      this.#webSocket.terminate();
    }
  }

  #chargeUnsent(): void {
    if (!this.#call.isOver) this.#unsent.resize(this.#webSocket.bufferedAmount);
  }
}

function incompleteMessageBytes(webSocket: WebSocket): number {
  const { _buffers, _bufferedBytes, _fragments, _messageLength } = Reflect.get(webSocket, '_receiver') as Receiver;
  return _bufferedBytes + _messageLength + (_buffers.length + _fragments.length) * BUFFER_OVERHEAD_BYTES;
}

function protocolErrorOf({ code, message }: NodeJS.ErrnoException): GrpcError {
  if (code === 'WS_ERR_UNSUPPORTED_MESSAGE_LENGTH') return etcdError('requestTooLarge', 'request_size');
  return new GrpcError(Code.InvalidArgument, message);
}
