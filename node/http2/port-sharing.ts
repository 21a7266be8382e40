/**
 * Serves HTTP/1.1 and HTTP/2 on one port, as etcd does. The protocol is detected from the first bytes in plaintext, and
 * from the client's first ALPN choice with TLS.
 */

import type { IncomingMessage, Server } from 'node:http';
import type { Server as HttpsServer } from 'node:https';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import { UNRESERVED_BODY_BYTES, type Upload } from '../admission/upload.ts';
import { BRIDGE_BYTES, type Http1Server } from './http1-bridge.ts';

/** The HTTP/2 server. */
export type Http2Acceptor = {
  /**
   * Takes over a connection. None of its bytes have been consumed yet.
   * @param http1 a function that serves HTTP/1.1 on a connection, which may be in-memory
   */
  accept(socket: Socket, http1: Http1Server): void;
  /** Stops accepting connections. Existing ones close after their accepted requests complete. */
  close(): void;
};

/** Options for `https.createServer` that replace its default ALPN protocols. */
export const alpnOptions = {
  ALPNCallback: ({ protocols }: { protocols: string[] }): string | undefined =>
    protocols.find((protocol) => protocol === 'h2' || protocol === 'http/1.1'),
};

/** Maps each in-memory HTTP/1.1 connection to the HTTP/2 connection whose request it serves. */
const carriers = new WeakMap<Duplex, Socket>();

/** The client's network connection for a request, regardless of protocol. */
export function clientConnectionOf<S>({ socket }: { readonly socket: S }): S | Socket {
  return carriers.get(socket as Duplex) ?? socket;
}

/** The memory of a request without its body. */
export function requestOverheadBytes({ socket, url }: IncomingMessage): number {
  return (carriers.has(socket) ? BRIDGE_BYTES : 4 << 10) + url!.length;
}

/** A request fails if its body makes no progress for a minute (admission/body-pace.ts). */
const MAX_BODY_WAIT_MS = 30_000;

/**
 * Reserves memory for a large body of known size. Returns a promise if the caller must not read the body yet.
 * @param costFactor the memory that each byte needs, including its parsed form
 * @throws LimitError
 */
export function reserveBody(request: IncomingMessage, upload: Upload, costFactor = 1): Promise<void> | undefined {
  const bytes = Number(request.headers['content-length'] ?? 0);
  if (bytes <= UNRESERVED_BODY_BYTES) return undefined;
  // Node reads ahead this far while nothing consumes the body.
  upload.resize(Math.min(bytes, carriers.has(request.socket) ? 512 << 10 : 128 << 10));
  return upload.reserve(bytes * costFactor, MAX_BODY_WAIT_MS);
}

/** Connections whose protocol has not been detected yet. */
export type Undecided = { destroyAll(): void };

/**
 * Inspects the first bytes of each connection before the HTTP/1.1 server sees it.
 *
 * @param tls a server for the connections that start with a TLS handshake
 */
export function shareByFirstBytes(
  server: Server,
  http2: Http2Acceptor,
  decideWithinMs: number,
  tls?: HttpsServer,
): Undecided {
  const serveHttp1 = takeListener(server, 'connection');
  const undecided = new Set<Socket>();
  server.on('connection', (socket: Socket) => {
    undecided.add(socket);
    const giveUp = (): void => void socket.destroy();
    const deadline = setTimeout(giveUp, decideWithinMs);
    const leave = (): void => {
      clearTimeout(deadline);
      undecided.delete(socket);
      socket.off('readable', decide);
      socket.off('end', giveUp);
      socket.off('error', giveUp);
      socket.off('close', leave);
    };
    let first: Buffer = Buffer.alloc(0);
    const decide = (): void => {
      const chunk = socket.read() as Buffer | null;
      if (chunk === null) return;
      first = first.length === 0 ? chunk : Buffer.concat([first, chunk]);
      const verdict = detectProtocol(first);
      if (verdict === null) return;
      leave();
      // Put the bytes back for the protocol's handler to read.
      socket.unshift(first);
      if (tls !== undefined && first[0] === TLS_HANDSHAKE) return void tls.emit('connection', socket);
      if (verdict === 'HTTP/1.1') return void serveHttp1.call(server, socket);
      // An HTTP/1.1 client may half-close and still read responses. An HTTP/2 client that sends FIN has disconnected.
      socket.allowHalfOpen = false;
      http2.accept(socket, carriedBy(socket, server, serveHttp1));
    };
    socket.on('readable', decide);
    socket.on('end', giveUp);
    socket.on('error', giveUp);
    socket.on('close', leave);
  });
  return { destroyAll: () => undecided.forEach((socket) => void socket.destroy()) };
}

/** Dispatches each connection by its negotiated ALPN protocol. The server must use `alpnOptions`. */
export function shareByAlpn(server: HttpsServer, http2: Http2Acceptor): void {
  const serveHttp1 = takeListener(server, 'secureConnection');
  server.on('secureConnection', (socket: TLSSocket) => {
    if (socket.alpnProtocol === 'h2') http2.accept(socket, carriedBy(socket, server, serveHttp1));
    else serveHttp1.call(server, socket);
  });
}

// biome-ignore lint/complexity/noBannedTypes: Node types these listeners as Function
function carriedBy(socket: Socket, server: Server | HttpsServer, serveHttp1: Function): Http1Server {
  return (connection) => {
    carriers.set(connection, socket);
    serveHttp1.call(server, connection);
  };
}

/** The record type that starts every TLS connection. */
const TLS_HANDSHAKE = 0x16;

/** The start of the HTTP/2 preface. Three bytes suffice, because no HTTP/1.1 method starts with them. */
const PREFACE = Buffer.from('PRI');

function detectProtocol(first: Buffer): 'HTTP/1.1' | 'HTTP/2' | null {
  const length = Math.min(first.length, PREFACE.length);
  if (!first.subarray(0, length).equals(PREFACE.subarray(0, length))) return 'HTTP/1.1';
  return length < PREFACE.length ? null : 'HTTP/2';
}

/** Removes and returns the listener with which Node's server handles HTTP/1.1 connections. */
// biome-ignore lint/complexity/noBannedTypes: Node types these listeners as Function
export function takeListener(server: Server | HttpsServer, event: string): Function {
  const listeners = server.listeners(event);
  const [listener] = listeners;
  if (listener === undefined || listeners.length !== 1) {
    throw new Error(`expected 1 listener for ${event} on Node's server, found ${listeners.length}`);
  }
  server.removeAllListeners(event);
  return listener;
}
