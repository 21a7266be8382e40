/** The client port: an HTTP or HTTPS server with graceful shutdown. */

import {
  createServer as createHttpServer,
  type IncomingMessage,
  type RequestListener,
  type Server,
  type ServerOptions,
  type ServerResponse,
} from 'node:http';
import { createServer as createHttpsServer, type Server as HttpsServer } from 'node:https';
import { type AddressInfo, Server as Listener, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
// Unlike the globals, these stay real in a test that stops the timers, so that its server can still close.
import { clearTimeout, setTimeout } from 'node:timers';
import type { TlsOptions } from 'node:tls';
import type { ApiErrorCode } from '../../../client/api/errors.ts';
import type { Admission } from '../../admission/admission.ts';
import { BODY_CHECK_INTERVAL_MS, chargeBody } from '../../admission/body-pace.ts';
import type { Clients } from '../../admission/clients.ts';
import { LISTEN_BACKLOG } from '../../admission/scheduler.ts';
import { type CommonNameRule, identifyCaller } from '../../http2/client-certificate.ts';
import {
  alpnOptions,
  type Http2Acceptor,
  shareByAlpn,
  shareByFirstBytes,
  takeListener,
  type Undecided,
} from '../../http2/port-sharing.ts';
import { emitHandshakesAsRequests, isWebSocketHandshake } from '../../http2/websocket-handshake.ts';
import type { HttpApi } from '../http-api.ts';
import { containErrors } from './contain-errors.ts';
import { errorBody, errorTable } from './errors.ts';
import { serveInTurns } from './request-turns.ts';
import { type Refusal, TlsRejectionLog } from './tls-rejection-log.ts';
import { markAwaitingContinue } from './unread-body.ts';

/** Certificates that may change while the server runs (`ReloadingTls` of node/transport). */
export type ServerTls = {
  readonly files: {
    serverOptions(clientCertificates: ClientCertificates): TlsOptions;
    /** Keeps the server's certificates in sync with the files. Changes apply to new connections. */
    keepFresh(server: HttpsServer): void;
    /** Rejects clients whose certificates are revoked or not allowed. */
    screen(server: HttpsServer, verifyCallerAddress: boolean, onError?: (error: unknown, socket: Socket) => void): void;
  };
  readonly clientCertificates: ClientCertificates;
  /** Which of a certificate's common names identifies a user. Default: the first. */
  readonly commonName?: CommonNameRule;
  /** Whether a certificate must name the caller's address. Default: false. */
  readonly verifyCallerAddress?: boolean;
  /** Whether the port also serves plaintext. This requires `http2`. Default: false. */
  readonly allowsPlaintext?: boolean;
  /** Reports rejected TLS clients, rate-limited. */
  readonly onRefused?: (refusal: Refusal) => void;
};

/**
 * The client certificate policy:
 * - `Request`: a certificate is optional, and a valid one grants more permissions.
 * - `Require`: connections without a valid certificate are rejected.
 */
export type ClientCertificates = 'None' | 'Request' | 'Require';

export type HttpServerOptions = {
  readonly api: HttpApi;
  readonly listen: { readonly host: string; readonly port: number } | { readonly path: string };
  readonly tls: ServerTls | null;
  /** Accepts HTTP/2 connections. Absent if HTTP/2 is not served. */
  readonly http2?: Http2Acceptor;
  /** Limits the connections and schedules their requests. Absent until there is a member. */
  readonly admission?: Admission;
};

export type HttpServer = {
  readonly address: AddressInfo;
  /**
   * Stops accepting connections, ends event streams, and resolves when all accepted requests are complete. Aborts any
   * that remain after `deadlineMs`.
   */
  close(deadlineMs: number): Promise<void>;
};

const settings = {
  // Keep idle connections longer than proxies and clients do. If the server closed first, it could race with an
  // incoming request.
  keepAliveTimeout: 75_000,
  // TCP keepalive releases the watches of a client that vanishes without closing its connection.
  keepAlive: true,
  keepAliveInitialDelay: 30_000,
  // Node's timeout would also end a body that makes progress. `rejectOverdueBodies` replaces it.
  requestTimeout: 0,
  headersTimeout: 20_000,
  // The key is part of the path, so it counts toward the header size limit.
  maxHeaderSize: 64 * 1024,
  // A request without Content-Length or Transfer-Encoding has no body, so skip the body stream, which would have to be
  // drained.
  optimizeEmptyRequests: true,
  shouldUpgradeCallback: isWebSocketHandshake,
} as const satisfies ServerOptions;

const idleCheckIntervalMs = 50;

/** Rejects with the system's error (EADDRINUSE, EACCES) when it cannot listen. */
export async function startHttpServer({ api, listen, tls, http2, admission }: HttpServerOptions): Promise<HttpServer> {
  const listener = admission ? serveInTurns(admission, api.listener) : api.listener;
  const servers = createServers(listener, tls, http2, admission?.clients);
  const [{ server }] = servers;
  // Node's own connection list omits unfinished TLS handshakes and HTTP/2 connections.
  const sockets = new Set<Socket>();
  server.on('connection', (socket: Socket) => {
    sockets.add(socket);
    socket.once('close', () => sockets.delete(socket));
    admission?.accept(socket);
  });
  for (const { server: each } of servers) {
    each.on('checkContinue', (request, response) => {
      markAwaitingContinue(request);
      listener(request, response);
    });
    each.on('checkExpectation', refuseExpectation);
    each.on('clientError', rejectUnreadable);
    emitHandshakesAsRequests(each);
    if (admission) containErrors(each, admission.clients);
  }
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen({ ...listen, backlog: LISTEN_BACKLOG }, () => {
      server.off('error', reject);
      resolve();
    });
  });
  // A failed accept, for example without a free file descriptor, loses only that connection.
  server.on('error', () => {});
  const bodyChecks = setInterval(() => servers.forEach(rejectOverdueBodies), BODY_CHECK_INTERVAL_MS).unref();
  server.once('close', () => clearInterval(bodyChecks));
  return {
    address: server.address() as AddressInfo,
    close: (deadlineMs) => closeServer(servers, sockets, api, http2, deadlineMs),
  };
}

type SharedServer = {
  readonly server: Server | HttpsServer;
  readonly undecided: Undecided | null;
  /**
   * The latest response of each HTTP/1.1 connection, or null before its first request. Includes the in-memory
   * connections that carry HTTP/2 requests.
   */
  readonly connections: ReadonlyMap<Duplex, ServerResponse | null>;
};

/** The first server listens, and passes TLS connections to the second. */
type Servers = readonly [SharedServer] | readonly [SharedServer, SharedServer];

function createServers(
  listener: RequestListener,
  tls: ServerTls | null,
  http2: Http2Acceptor | undefined,
  clients: Clients | undefined,
): Servers {
  if (tls === null) return [createPlainServer(listener, http2)];
  const secure = createTlsServer(listener, tls, http2, clients);
  if (tls.allowsPlaintext !== true) return [secure];
  // The TLS server never listens itself. Emit the event anyway, because it makes Node enforce header timeouts and
  // track idle connections.
  secure.server.emit('listening');
  return [createPlainServer(listener, http2, secure.server), secure];
}

function createPlainServer(
  listener: RequestListener,
  http2: Http2Acceptor | undefined,
  tls?: HttpsServer,
): SharedServer {
  const server = createHttpServer(settings, listener);
  const connections = listConnections(server, 'connection');
  return {
    server,
    undecided: http2 ? shareByFirstBytes(server, http2, settings.headersTimeout, tls) : null,
    connections,
  };
}

function createTlsServer(
  listener: RequestListener,
  { files, clientCertificates, commonName = 'First', verifyCallerAddress = false, onRefused }: ServerTls,
  http2: Http2Acceptor | undefined,
  clients: Clients | undefined,
): SharedServer & { readonly server: HttpsServer } {
  const alpn = http2 ? alpnOptions : {};
  const server = createHttpsServer({ ...settings, ...alpn, ...files.serverOptions(clientCertificates) }, listener);
  const connections = listConnections(server, 'secureConnection');
  if (http2) shareByAlpn(server, http2);
  server.prependListener('secureConnection', (socket) => identifyCaller(socket, commonName));
  files.screen(server, verifyCallerAddress, clients && ((error, socket) => clients.of(socket).contain(error)));
  if (onRefused) new TlsRejectionLog(onRefused).watch(server);
  files.keepFresh(server);
  return { server, undecided: null, connections };
}

function listConnections(server: Server | HttpsServer, event: string): ReadonlyMap<Duplex, ServerResponse | null> {
  const connections = new Map<Duplex, ServerResponse | null>();
  const noteResponse = ({ socket }: IncomingMessage, response: ServerResponse): void => {
    connections.set(socket, response);
  };
  server.on('request', noteResponse);
  server.on('checkContinue', noteResponse);
  const serveHttp1 = takeListener(server, event);
  server.on(event, (connection: Duplex) => {
    connections.set(connection, null);
    connection.once('close', () => connections.delete(connection));
    serveHttp1.call(server, connection);
  });
  return connections;
}

async function closeServer(
  servers: Servers,
  sockets: ReadonlySet<Socket>,
  api: HttpApi,
  http2: Http2Acceptor | undefined,
  deadlineMs: number,
): Promise<void> {
  const [{ server, undecided }] = servers;
  // Call the TCP server's `close`. The HTTP server's `close` and `closeIdleConnections` would also abort a finished
  // response that a slow client is still receiving.
  const closed = new Promise<void>((resolve) => Listener.prototype.close.call(server, () => resolve()));
  const closeIdle = (): void => {
    api.endStreams();
    servers.forEach(closeIdleConnections);
  };
  http2?.close();
  closeIdle();
  undecided?.destroyAll();
  // Repeat, because a request that arrived before the shutdown may still start a stream or leave its connection open.
  const idle = setInterval(closeIdle, idleCheckIntervalMs);
  const deadline = setTimeout(() => {
    for (const socket of sockets) socket.destroy();
  }, deadlineMs);
  await closed;
  clearInterval(idle);
  clearTimeout(deadline);
}

function closeIdleConnections({ server, connections }: SharedServer): void {
  const isSending = [...connections.keys()].some(({ writableLength }) => writableLength > 0);
  if (!isSending) return server.closeIdleConnections();
  // Node's method would abort the responses that are still being sent. Close the idle connections individually, so that
  // clients do not send their next request to a stopped member.
  for (const [connection, reply] of connections) {
    if (connection.writableLength === 0 && reply?.closed === true) connection.destroy();
  }
}

function rejectOverdueBodies({ connections }: SharedServer): void {
  for (const [connection, response] of connections) {
    if (response === null || response.req.complete) continue;
    if (chargeBody(response.req, BODY_CHECK_INTERVAL_MS) === 'InTime') continue;
    // On a half-open connection, the rest of the body could still arrive and be applied.
    connection.once('finish', () => connection.destroy());
    rejectUnreadable({ code: 'ERR_HTTP_REQUEST_TIMEOUT' }, connection);
  }
}

/** Rejects any `Expect` header other than 100-continue. Closes the connection, because the body may never arrive. */
function refuseExpectation(_: IncomingMessage, response: ServerResponse): void {
  const body = JSON.stringify(errorBody('invalid_request', 'the Expect header supports only 100-continue', {}));
  response.writeHead(errorTable.invalid_request.status, { 'Content-Type': 'application/json', Connection: 'close' });
  response.end(body);
}

/** Responds in the API's error format to a request that Node's parser rejected and that therefore reaches no route. */
function rejectUnreadable(error: Partial<NodeJS.ErrnoException>, socket: Duplex): void {
  if (error.code === 'ECONNRESET' || !socket.writable) return void socket.destroy();
  const [status, code, message] = unreadable(error.code);
  const body = JSON.stringify(errorBody(code, message, {}));
  const head = [
    `HTTP/1.1 ${status}`,
    'Content-Type: application/json',
    `Content-Length: ${Buffer.byteLength(body)}`,
    'Connection: close',
  ];
  socket.end(`${head.join('\r\n')}\r\n\r\n${body}`);
}

function unreadable(code: string | undefined): [string, ApiErrorCode, string] {
  switch (code) {
    case 'HPE_HEADER_OVERFLOW':
      return [
        '413 Payload Too Large',
        'too_large',
        'the path and headers are larger than 65536 bytes; use /v1/txn for long keys',
      ];
    case 'ERR_HTTP_REQUEST_TIMEOUT':
      return ['400 Bad Request', 'invalid_request', 'timed out while receiving the request'];
    default:
      return ['400 Bad Request', 'invalid_request', 'this is not an HTTP/1.1 request'];
  }
}
