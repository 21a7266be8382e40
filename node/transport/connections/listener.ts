/** Accepts peer connections and performs the server side of the handshake. */
import { createServer, type Server, type Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { formatAddress } from '../address.ts';
import type { ListenAddress, TcpNetworkOptions } from '../options.ts';
import type { Expected, Hello, RefusedHandshake } from '../types.ts';
import { BodyReader } from '../wire/body-reader.ts';
import { FrameType } from '../wire/frame-types.ts';
import { type Opening, type Purpose, readOpening, writeRefused, writeWelcome } from '../wire/handshake-frames.ts';
import { readJson } from '../wire/json-frame.ts';
import { ProtocolError } from '../wire/protocol-error.ts';
import { Connection, type ConnectionEnd } from './connection.ts';
import { isFromEtcdPeer, sendReply } from './inquiry.ts';
import { NO_MIXED_CLUSTERS } from './mixed-cluster.ts';

export type ListenerHandler = {
  readonly own: Hello;
  /** Returns why the caller is refused, or null to accept it. */
  refuse(hello: Hello, expected: Expected): RefusedHandshake | null;
  /** The handshake succeeded. Replace the connection's handler synchronously. */
  accepted(connection: Connection, hello: Hello, purpose: Purpose): void;
  refused(address: string, refusal: RefusedHandshake): void;
};

/** Maximum concurrent connections, including those that have not sent a hello yet. */
const MAX_CONNECTIONS = 1024;
/** How long `close` waits for connections to end cleanly, including those still in the TLS handshake. */
const CLOSE_MS = 1000;
/** Limits the warnings about an etcd member that dials this port, because etcd reconnects many times per second. */
const ETCD_LOG_INTERVAL_MS = 60_000;

export class Listener {
  readonly #options: TcpNetworkOptions;
  readonly #handler: ListenerHandler | null;
  readonly #servers: Server[] = [];
  readonly #greeting = new Set<Socket>();
  readonly #sockets = new Set<Socket>();
  #etcdLoggedAtMs = Number.NEGATIVE_INFINITY;

  /** @param handler null for a member without a cluster, which only answers inquiries */
  constructor(options: TcpNetworkOptions, handler: ListenerHandler | null) {
    this.#options = options;
    this.#handler = handler;
  }

  async listen(): Promise<void> {
    const { listen, alsoListen = [], tls } = this.#options;
    for (const { isPlaintext, ...address } of [listen, ...alsoListen]) {
      const server = this.#createServer(isPlaintext ? null : tls);
      this.#servers.push(server);
      await this.#bind(server, address);
    }
  }

  #createServer(tls: TcpNetworkOptions['tls']): Server {
    const { handshakeTimeoutMs, log } = this.#options;
    const common = { noDelay: true };
    const greet = (socket: Socket): void => this.#greet(socket);
    const server: Server =
      tls?.createServer({ ...common, handshakeTimeout: handshakeTimeoutMs }, greet) ?? createServer(common, greet);
    server.on('connection', (socket: Socket) => {
      this.#sockets.add(socket);
      // Reading the address makes Node cache it. Otherwise it is unavailable after TLS has rejected the connection.
      void socket.remoteAddress;
      socket.once('close', () => this.#sockets.delete(socket));
    });
    server.maxConnections = MAX_CONNECTIONS;
    server.on('tlsClientError', (error: NodeJS.ErrnoException, socket: RefusedSocket) => {
      const address = addressOf(socket.socket ?? socket);
      log('warn', 'peer_tls_failed', { address, reason: tlsProblem(error, socket) });
      // Node leaves the socket open after a TLS handshake timeout.
      socket.destroy();
    });
    return server;
  }

  #bind(server: Server, address: ListenAddress): Promise<void> {
    return new Promise((resolve, reject) => {
      server.once('error', reject);
      server.listen(address, () => {
        server.off('error', reject);
        // A later accept can fail, for example with too many open files. That must lose one connection, not crash the
        // member.
        server.on('error', (error) => this.#options.log('warn', 'peer_accept_failed', { reason: error.message }));
        resolve();
      });
    });
  }

  address(): string {
    const bound = this.#servers[0]!.address()!;
    return typeof bound === 'string' ? bound : formatAddress(bound.address, bound.port);
  }

  /** Stops accepting connections, and resolves when all existing ones have closed. */
  async close(): Promise<void> {
    for (const socket of this.#greeting) socket.destroy();
    const timer = this.#options.clock.after(CLOSE_MS, () => {
      for (const socket of this.#sockets) socket.destroy();
    });
    await Promise.all(this.#servers.map((server) => new Promise((resolve) => server.close(resolve))));
    timer.cancel();
  }

  #greet(socket: Socket): void {
    this.#greeting.add(socket);
    // One deadline covers the whole handshake, so that a caller that trickles bytes cannot hold a connection slot.
    const timer = this.#options.clock.after(this.#options.handshakeTimeoutMs, () => {
      this.#options.log('warn', 'peer_handshake_failed', {
        address: addressOf(socket),
        reason: 'the handshake timed out',
      });
      socket.destroy();
    });
    const endHandshake = (): void => {
      timer.cancel();
      this.#greeting.delete(socket);
    };
    let hasInquired = false;
    let isEtcd = false;
    socket.once('data', (chunk: Buffer) => {
      isEtcd = isFromEtcdPeer(chunk);
    });
    const connection = new Connection(socket, this.#options.clock, this.#options.maxFrameBytes, {
      frame: (body) => {
        if (hasInquired) throw new ProtocolError(`a frame of type ${body[0]} came after an inquiry`);
        hasInquired = body[0] === FrameType.Inquiry;
        if (hasInquired) return this.#inquired(connection, body, endHandshake);
        if (body[0] !== FrameType.Hello) throw new ProtocolError(`a frame of type ${body[0]} came before the hello`);
        const opening = readOpening(body);
        endHandshake();
        this.#respond(connection, opening);
      },
      ended: ({ isDeliberate, reason }: ConnectionEnd) => {
        endHandshake();
        if (isDeliberate) return;
        if (isEtcd) return this.#logEtcd(connection.remoteAddress);
        this.#options.log('warn', 'peer_handshake_failed', { address: connection.remoteAddress, reason });
      },
    });
  }

  /** @param endHandshake called after the answer, so that the handshake deadline also limits an inquiry */
  #inquired(connection: Connection, body: Buffer, endHandshake: () => void): void {
    const { inquiries, log } = this.#options;
    if (inquiries === undefined) throw new ProtocolError('this member was not started with the command line of etcd');
    inquiries
      .respond(readJson(new BodyReader(body)))
      .then((response) => sendReply(connection, response))
      .catch((error: unknown) => {
        log('warn', 'peer_handshake_failed', { address: connection.remoteAddress, reason: String(error) });
        connection.closeWithoutGoodbye();
      })
      .finally(endHandshake);
  }

  #logEtcd(address: string): void {
    const { clock, log } = this.#options;
    if (clock.nowMs() - this.#etcdLoggedAtMs < ETCD_LOG_INTERVAL_MS) return;
    this.#etcdLoggedAtMs = clock.nowMs();
    log('warn', 'peer_is_etcd', {
      address,
      message: `an etcd member connected to the peer port. ${NO_MIXED_CLUSTERS}`,
    });
  }

  #respond(connection: Connection, { hello, purpose, expected }: Opening): void {
    if (this.#handler === null) {
      writeRefused(connection.writer, { code: 'NotReady', message: 'this member has no cluster yet; retry later' });
      connection.closeWithoutGoodbye();
      return;
    }
    const refusal = this.#handler.refuse(hello, expected);
    if (refusal !== null) {
      writeRefused(connection.writer, refusal);
      connection.closeWithoutGoodbye();
      this.#handler.refused(connection.remoteAddress, refusal);
      return;
    }
    writeWelcome(connection.writer, this.#handler.own);
    connection.flushSoon();
    this.#handler.accepted(connection, hello, purpose);
  }
}

/** @property socket the underlying TCP socket */
type RefusedSocket = TLSSocket & { readonly socket?: Socket | null };

/** Explains a TLS handshake failure that Node reports only as "socket hang up". */
function tlsProblem(error: NodeJS.ErrnoException, socket: TLSSocket): string {
  if (socket.authorizationError) return `the peer's certificate was rejected: ${String(socket.authorizationError)}`;
  if (error.code === 'ECONNRESET')
    return "the peer disconnected during the TLS handshake: check that it trusts this member's certificate";
  return error.message;
}

function addressOf(socket: Socket): string {
  return formatAddress(socket.remoteAddress ?? 'unknown', socket.remotePort ?? 0);
}
