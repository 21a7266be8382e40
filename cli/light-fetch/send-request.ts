/** Sends one request through `node:http`, with the headers, connection timeouts and errors of `fetch`. */
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';

// An import would evaluate the module's `WebSocket` export, which loads `fetch`.
const { Agent, request } = process.getBuiltinModule('node:http');

/** The options that the client passes to `fetch`. */
export type ClientInit = Pick<RequestInit, 'method' | 'signal'> & {
  readonly headers?: Record<string, string>;
  readonly body?: string | Uint8Array<ArrayBuffer> | null;
};

const CONNECT_TIMEOUT_MS = 10_000;
const KEEP_ALIVE_MS = 4_000;

/** The headers that `fetch` adds with `cache: 'no-store'`. */
const DEFAULT_HEADERS = {
  accept: '*/*',
  'accept-encoding': 'gzip, deflate',
  'accept-language': '*',
  'cache-control': 'no-cache',
  pragma: 'no-cache',
  'sec-fetch-mode': 'cors',
  'user-agent': 'node',
};

const agent = new Agent({ keepAlive: true, timeout: KEEP_ALIVE_MS });

/** Resolves when the response headers arrive. A later failure destroys the message. */
export function sendRequest(url: string, { method, headers, body, signal }: ClientInit): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const length = body?.length ? { 'content-length': Buffer.byteLength(body) } : {};
    const outgoing = request(url, { agent, method, headers: { ...DEFAULT_HEADERS, ...headers, ...length } });
    let message: IncomingMessage | undefined;
    const fail = (error: Error): void => {
      if (message?.complete) return;
      reject(signal?.reason ?? new TypeError('fetch failed', { cause: toFetchCause(error, outgoing.socket) }));
      (message ?? outgoing).destroy(error);
    };
    const abort = () => fail(signal?.reason);
    signal?.addEventListener('abort', abort);
    const connectTimer = setTimeout(() => {
      if (outgoing.socket?.connecting)
        fail(Object.assign(new Error('connection timed out'), { code: 'UND_ERR_CONNECT_TIMEOUT' }));
    }, CONNECT_TIMEOUT_MS);
    outgoing.on('error', fail);
    outgoing.on('response', (incoming) => {
      message = incoming;
      resolve(incoming);
    });
    outgoing.on('upgrade', () => fail(Object.assign(new Error('bad upgrade'), { code: 'UND_ERR_SOCKET' })));
    outgoing.on('close', () => {
      clearTimeout(connectTimer);
      signal?.removeEventListener('abort', abort);
    });
    // With a string body, Node.js would encode the headers as UTF-8 instead of Latin-1.
    outgoing.end(typeof body === 'string' ? Buffer.from(body) : body);
  });
}

/** Translates the errors of `node:http` for `client/calls/connection-errors.ts`. System errors are the same in both. */
export function toFetchCause(error: NodeJS.ErrnoException, socket: Socket | null): Error {
  const { code, syscall, message } = error;
  if (code === 'ECONNRESET' && syscall === undefined) {
    const details = { code: 'UND_ERR_SOCKET', socket: { bytesRead: socket?.bytesRead } };
    return Object.assign(new Error('other side closed'), details);
  }
  if (code === 'HPE_HEADER_OVERFLOW')
    return Object.assign(new Error('Headers Overflow Error'), { code: 'UND_ERR_HEADERS_OVERFLOW' });
  return String(code).startsWith('HPE_') ? Object.assign(new Error(message), { name: 'HTTPParserError', code }) : error;
}
