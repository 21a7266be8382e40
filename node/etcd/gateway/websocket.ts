/** Carries a streaming call of the JSON gateway over a WebSocket. Import it on first use, because it loads `ws`. */
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { type WebSocket, WebSocketServer } from 'ws';
import { Transfer } from '../../admission/transfer.ts';
import { etcdError } from '../errors.ts';
import type { Call } from '../grpc/call.ts';
import { Code, GrpcError } from '../grpc/status.ts';
import type { StreamOutput } from './stream-output.ts';

const NORMAL_CLOSURE = 1000;
/** A client that ignores the close frame must not delay a shutdown. */
const CLOSE_TIMEOUT_MS = 2000;
/** The header and the mask of a client's ping or pong. */
const CONTROL_HEAD_BYTES = 6;
/** The memory of a queued message's objects. */
const MESSAGE_OVERHEAD_BYTES = 128;

/** Completes the handshake. @throws GrpcError if it is invalid, before anything has been sent */
export function acceptWebSocket(request: IncomingMessage, call: Call, maxMessageBytes: number): WebSocketStream {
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
      stream = new WebSocketStream(webSocket, request.socket, call);
    });
  if (stream === undefined) throw new GrpcError(Code.InvalidArgument, `the WebSocket handshake failed: ${reason}`);
  return stream;
}

/** Unread and unsent bytes count toward the memory budget. The messages have one consumer, which may stop at any point. */
class WebSocketStream implements StreamOutput, AsyncIterable<Buffer> {
  readonly hasStarted = true;
  readonly #webSocket: WebSocket;
  readonly #call: Call;
  readonly #unread: Transfer;
  readonly #unsent: Transfer;
  #queue: Buffer[] = [];
  #queuedBytes = 0;
  /** An estimate of the incomplete message in `ws`. It can be too low by one read from the socket. */
  #partialBytes = 0;
  #isReading = true;
  #wake: () => void = () => {};

  constructor(webSocket: WebSocket, socket: Socket, call: Call) {
    const { budget, client } = call.request;
    this.#webSocket = webSocket;
    this.#call = call;
    this.#unread = new Transfer(budget, client, 'request', () => socket.destroy());
    this.#unsent = new Transfer(budget, client, 'response', () => socket.destroy());
    // `ws` parses each chunk between these two listeners.
    socket.prependListener('data', ({ length }: Buffer) => {
      this.#partialBytes += length;
      this.#unread.advance(length);
    });
    socket.on('data', () => this.#chargeUnread());
    const discountControlFrame = ({ length }: Buffer): void => {
      this.#partialBytes = Math.max(0, this.#partialBytes - CONTROL_HEAD_BYTES - length);
    };
    webSocket.on('ping', discountControlFrame).on('pong', discountControlFrame);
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

  async *[Symbol.asyncIterator](): AsyncGenerator<Buffer, void, undefined> {
    try {
      while (this.#isReading) {
        const message = this.#queue.shift();
        if (message === undefined) {
          this.#webSocket.resume();
          await new Promise<void>((resolve) => {
            this.#wake = resolve;
          });
        } else {
          this.#queuedBytes -= message.length + MESSAGE_OVERHEAD_BYTES;
          yield message;
          this.#chargeUnread();
        }
      }
    } finally {
      this.#stopReading();
    }
  }

  #receive(message: Buffer): void {
    this.#partialBytes = 0;
    if (!this.#isReading) return;
    this.#call.request.requestBytes += message.length;
    this.#queuedBytes += message.length + MESSAGE_OVERHEAD_BYTES;
    this.#queue.push(message);
    this.#webSocket.pause();
    this.#wake();
  }

  /** Discards all further messages. Pings and the close frame still get their responses. */
  #stopReading(): void {
    this.#isReading = false;
    this.#queue = [];
    this.#queuedBytes = 0;
    this.#chargeUnread();
    this.#webSocket.resume();
    this.#wake();
  }

  #chargeUnread(): void {
    try {
      if (!this.#call.isOver) this.#unread.resize(this.#queuedBytes + this.#partialBytes);
    } catch {
      // The budget is spent, and only closing the connection frees an incomplete message.
      this.#webSocket.terminate();
    }
  }

  #chargeUnsent(): void {
    if (!this.#call.isOver) this.#unsent.resize(this.#webSocket.bufferedAmount);
  }
}

function protocolErrorOf({ code, message }: NodeJS.ErrnoException): GrpcError {
  if (code === 'WS_ERR_UNSUPPORTED_MESSAGE_LENGTH') return etcdError('requestTooLarge', 'request_size');
  return new GrpcError(Code.InvalidArgument, message);
}
