/**
 * Shares one port between HTTP/1.1 and HTTP/2, as etcd does: a connection goes to the protocol that its client speaks.
 * In plain text the first bytes tell, with TLS what the client offers first.
 */
import type { Server } from 'node:http';
import type { Server as HttpsServer } from 'node:https';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import type { Http1Server } from './http1-bridge.ts';

/** The server of HTTP/2. */
export type Http2Acceptor = {
  /**
   * Takes over a connection from which nothing was read yet.
   * @param http1 serves HTTP/1.1 on a connection, which may lie in memory
   */
  accept(socket: Socket, http1: Http1Server): void;
  /** Takes no new connections; the present ones close once everything that was accepted is answered. */
  close(): void;
};

/** Options for `https.createServer`, in place of the protocols that it would offer by itself. */
export const alpnOptions = {
  ALPNCallback: ({ protocols }: { protocols: string[] }): string | undefined =>
    protocols.find((protocol) => protocol === 'h2' || protocol === 'http/1.1'),
};

/** Connections of HTTP/2, by the connections of HTTP/1.1 in memory that serve their requests. */
const carriers = new WeakMap<Duplex, Socket>();

/** The connection by which the client of a request reaches us, whatever protocol it speaks. */
export function clientConnectionOf({ socket }: { readonly socket: unknown }): unknown {
  return carriers.get(socket as Duplex) ?? socket;
}

/** Connections that have not said yet what they speak. */
export type Undecided = { destroyAll(): void };

/** Looks at the first bytes of each accepted connection, before the server's HTTP/1.1 does. */
export function shareByFirstBytes(server: Server, http2: Http2Acceptor, decideWithinMs: number): Undecided {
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
      const verdict = judge(first);
      if (verdict === null) return;
      leave();
      // The bytes are put back: whoever takes over reads them as if nobody had.
      socket.unshift(first);
      if (verdict === 'HTTP/1.1') return void serveHttp1.call(server, socket);
      // An HTTP/1.1 client may half-close and still read answers; an HTTP/2 client that sends FIN has gone.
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

/** Gives each connection to the protocol that was agreed on with TLS. The server needs `alpnOptions`. */
export function shareByAlpn(server: HttpsServer, http2: Http2Acceptor): void {
  const serveHttp1 = takeListener(server, 'secureConnection');
  server.on('secureConnection', (socket: TLSSocket) => {
    if (socket.alpnProtocol === 'h2') http2.accept(socket, carriedBy(socket, server, serveHttp1));
    else serveHttp1.call(server, socket);
  });
}

// biome-ignore lint/complexity/noBannedTypes: what Node's servers listen with has no type of its own
function carriedBy(socket: Socket, server: Server | HttpsServer, serveHttp1: Function): Http1Server {
  return (connection) => {
    carriers.set(connection, socket);
    serveHttp1.call(server, connection);
  };
}

/** The first bytes of HTTP/2's preface. No method of HTTP/1.1 begins like this, so three are enough. */
const PREFACE = Buffer.from('PRI');

function judge(first: Buffer): 'HTTP/1.1' | 'HTTP/2' | null {
  const length = Math.min(first.length, PREFACE.length);
  if (!first.subarray(0, length).equals(PREFACE.subarray(0, length))) return 'HTTP/1.1';
  return length < PREFACE.length ? null : 'HTTP/2';
}

/** Takes from Node's server the listener by which it serves HTTP/1.1 on a connection. */
// biome-ignore lint/complexity/noBannedTypes: what Node's servers listen with has no type of its own
export function takeListener(server: Server | HttpsServer, event: string): Function {
  const listeners = server.listeners(event);
  const [listener] = listeners;
  if (listener === undefined || listeners.length !== 1) {
    throw new Error(`expected 1 listener for ${event} on Node's server, found ${listeners.length}`);
  }
  server.removeAllListeners(event);
  return listener;
}
