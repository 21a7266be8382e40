/** Sends one request through `node:http`, with the errors of `fetch`. It never sends a request again. */
import type { Agent, IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { markAsUnsent } from '../calls/connection-errors.ts';
import { AGENT_OPTIONS, isUnconnected, withConnectTimeout } from './agent.ts';

// An import would evaluate the module's `WebSocket` export, which loads `fetch`.
const http = process.getBuiltinModule('node:http');

/** The options that the client passes to `fetch`. */
export type ClientInit = Pick<RequestInit, 'method' | 'signal'> & {
  readonly headers?: Record<string, string> | Headers | [name: string, value: string][];
  readonly body?: string | Uint8Array<ArrayBuffer> | null;
};

export const plainAgent: Agent = withConnectTimeout(new http.Agent(AGENT_OPTIONS), 'connect');

/** Resolves when the response headers arrive. A later failure destroys the message. */
export function sendRequest(
  { protocol, hostname, port, pathname, search, username, password }: URL,
  init: ClientInit,
  agent: Agent,
  defaultHeaders: Readonly<Record<string, string>>,
): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const { method, body, signal } = init;
    signal?.throwIfAborted();
    if (username !== '' || password !== '')
      throw new TypeError('the URL includes credentials; use the options user and password instead');
    const outgoing = http.request({
      agent,
      protocol,
      host: hostname.startsWith('[') ? hostname.slice(1, -1) : hostname,
      port,
      method,
      path: pathname + search,
      headers: mergeHeaders(defaultHeaders, init),
    });
    let message: IncomingMessage | undefined;
    const fail = (error: Error): void => {
      if (message?.complete) return;
      const { socket } = outgoing;
      const reason = signal?.aborted
        ? signal.reason
        : new TypeError('fetch failed', { cause: toFetchCause(error, socket) });
      if (isUnconnected(socket)) markAsUnsent(reason);
      reject(reason);
      (message ?? outgoing).destroy(error);
    };
    const abort = () => fail(signal?.reason);
    signal?.addEventListener('abort', abort);
    outgoing.on('error', fail);
    outgoing.on('response', (incoming) => {
      message = incoming;
      // A server that rejects a large body may never read the rest, and the upload would keep the process alive.
      if (!outgoing.writableFinished) incoming.once('end', () => outgoing.destroy());
      resolve(incoming);
    });
    outgoing.on('upgrade', (_, socket) => {
      fail(Object.assign(new Error('bad upgrade'), { code: 'UND_ERR_SOCKET' }));
      socket.destroy();
    });
    outgoing.on('close', () => signal?.removeEventListener('abort', abort));
    // With a string body, Node.js would encode the headers as UTF-8 instead of Latin-1.
    outgoing.end(typeof body === 'string' ? Buffer.from(body) : body);
  });
}

function mergeHeaders(
  defaults: Readonly<Record<string, string>>,
  { headers = {}, body }: ClientInit,
): Record<string, string> {
  const merged = { ...defaults };
  // A wrapper may pass `Headers`. Ignoring them would drop a write's conditions and its idempotency key.
  for (const [name, value] of Symbol.iterator in headers ? headers : Object.entries(headers)) {
    // As in `fetch`, a token may end with the newline of its file.
    merged[name] = value.replace(/^[\t\n\r ]+|[\t\n\r ]+$/g, '');
  }
  const bodyBytes = Buffer.byteLength(body ?? '');
  if (bodyBytes > 0) merged['content-length'] = String(bodyBytes);
  return merged;
}

/** Translates the errors of `node:http` for `calls/connection-errors.ts`. System errors are the same in both. */
export function toFetchCause(error: NodeJS.ErrnoException, socket: Socket | null): Error {
  const { code, syscall, message } = error;
  // The error of an interrupted TLS handshake has the same code, and is the only one that names the host.
  if (code === 'ECONNRESET' && syscall === undefined && !('host' in error)) {
    const details = { code: 'UND_ERR_SOCKET', socket: { bytesRead: socket?.bytesRead } };
    return Object.assign(new Error('other side closed'), details);
  }
  // A failed handshake fails the pending write, whose error has OpenSSL's reason only in its message.
  const reason = code === 'EPROTO' ? /SSL routines:[^:]*:([^:]+)/.exec(message)?.[1] : undefined;
  if (reason !== undefined)
    return Object.assign(new Error(reason), { code: `ERR_SSL_${reason.toUpperCase().replaceAll(' ', '_')}` });
  if (code === 'HPE_HEADER_OVERFLOW')
    return Object.assign(new Error('Headers Overflow Error'), { code: 'UND_ERR_HEADERS_OVERFLOW' });
  return String(code).startsWith('HPE_') ? Object.assign(new Error(message), { name: 'HTTPParserError', code }) : error;
}
