/** The client port: an HTTP or HTTPS server that can be stopped without breaking off what it has accepted. */
import {
  createServer as createHttpServer,
  type IncomingMessage,
  type Server,
  type ServerOptions,
  type ServerResponse,
} from 'node:http';
import { createServer as createHttpsServer, type Server as HttpsServer } from 'node:https';
import { type AddressInfo, Server as Listener, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { TlsOptions } from 'node:tls';
import type { ApiErrorCode } from '../../client/types.ts';
import {
  alpnOptions,
  type Http2Acceptor,
  shareByAlpn,
  shareByFirstBytes,
  takeListener,
  type Undecided,
} from '../http2/port-sharing.ts';
import { errorBody, errorTable } from './errors.ts';
import type { HttpApi } from './http-api.ts';
import { type Refusal, TlsRejectionLog } from './tls-rejection-log.ts';
import { markAwaitingContinue } from './unread-body.ts';

/** Certificates that may change while the server runs (`ReloadingTls` of node/transport). */
export type ServerTls = {
  readonly files: {
    serverOptions(clientCertificates: ClientCertificates): TlsOptions;
    /** From its next connection on, the server uses the files as they are. */
    keepFresh(server: HttpsServer): void;
  };
  readonly clientCertificates: ClientCertificates;
  /** Told now and then of clients whose TLS is refused. */
  readonly onRefused?: (refusal: Refusal) => void;
};

/**
 * How clients show certificates. `Request`: they are asked for one, and a valid one gives more rights. `Require`:
 * without a valid one there is no connection.
 */
export type ClientCertificates = 'None' | 'Request' | 'Require';

export type HttpServerOptions = {
  readonly api: HttpApi;
  readonly listen: { readonly host: string; readonly port: number };
  readonly tls: ServerTls | null;
  /** Takes the connections of clients that speak HTTP/2; absent when none are served. */
  readonly http2?: Http2Acceptor;
};

export type HttpServer = {
  readonly address: AddressInfo;
  /**
   * Accepts nothing new, ends event streams, and resolves when every accepted request is answered; after
   * `deadlineMs` it breaks off what is left.
   */
  close(deadlineMs: number): Promise<void>;
};

const settings = {
  // An idle connection is kept longer than proxies and clients keep it: the server must not close first, since a
  // request may be on its way to it.
  keepAliveTimeout: 75_000,
  requestTimeout: 60_000,
  headersTimeout: 20_000,
  // The head of a request must have room for a key, which is part of the path.
  maxHeaderSize: 64 * 1024,
  // A request that says nothing of a body has none: it gets no stream that would have to be read to its end.
  optimizeEmptyRequests: true,
} as const satisfies ServerOptions;

const idleCheckIntervalMs = 50;

/** Rejects with the system's error (EADDRINUSE, EACCES) when it cannot listen. */
export async function startHttpServer({ api, listen, tls, http2 }: HttpServerOptions): Promise<HttpServer> {
  const shared = tls === null ? createPlainServer(api, http2) : createTlsServer(api, tls, http2);
  const { server } = shared;
  // Node's own list leaves out who has not finished the TLS handshake, and whoever speaks HTTP/2.
  const sockets = new Set<Socket>();
  server.on('connection', (socket: Socket) => {
    sockets.add(socket);
    socket.once('close', () => sockets.delete(socket));
  });
  server.on('checkContinue', (request, response) => {
    markAwaitingContinue(request);
    api.listener(request, response);
  });
  server.on('checkExpectation', refuseExpectation);
  server.on('clientError', answerUnreadable);
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(listen.port, listen.host, () => {
      server.off('error', reject);
      resolve();
    });
  });
  return {
    address: server.address() as AddressInfo,
    close: (deadlineMs) => closeServer(shared, sockets, api, http2, deadlineMs),
  };
}

type SharedServer = {
  readonly server: Server | HttpsServer;
  readonly undecided: Undecided | null;
  /** Connections that are served HTTP/1.1, those in memory too, each with its last answer; null before the first request. */
  readonly connections: ReadonlyMap<Duplex, ServerResponse | null>;
};

function createPlainServer(api: HttpApi, http2: Http2Acceptor | undefined): SharedServer {
  const server = createHttpServer(settings, api.listener);
  const connections = listConnections(server, 'connection');
  return {
    server,
    undecided: http2 ? shareByFirstBytes(server, http2, settings.headersTimeout) : null,
    connections,
  };
}

function createTlsServer(
  api: HttpApi,
  { files, clientCertificates, onRefused }: ServerTls,
  http2: Http2Acceptor | undefined,
): SharedServer {
  const alpn = http2 ? alpnOptions : {};
  const server = createHttpsServer({ ...settings, ...alpn, ...files.serverOptions(clientCertificates) }, api.listener);
  const connections = listConnections(server, 'secureConnection');
  if (http2) shareByAlpn(server, http2);
  if (onRefused) new TlsRejectionLog(onRefused).watch(server);
  files.keepFresh(server);
  return { server, undecided: null, connections };
}

function listConnections(server: Server | HttpsServer, event: string): ReadonlyMap<Duplex, ServerResponse | null> {
  const connections = new Map<Duplex, ServerResponse | null>();
  const noteAnswer = ({ socket }: IncomingMessage, response: ServerResponse): void => {
    connections.set(socket, response);
  };
  server.on('request', noteAnswer);
  server.on('checkContinue', noteAnswer);
  const serveHttp1 = takeListener(server, event);
  server.on(event, (connection: Duplex) => {
    connections.set(connection, null);
    connection.once('close', () => connections.delete(connection));
    serveHttp1.call(server, connection);
  });
  return connections;
}

async function closeServer(
  { server, undecided, connections }: SharedServer,
  sockets: ReadonlySet<Socket>,
  api: HttpApi,
  http2: Http2Acceptor | undefined,
  deadlineMs: number,
): Promise<void> {
  // The close of Node's HTTP servers, and `closeIdleConnections`, also break off an answer that is whole and still on its way to
  // a slow reader.
  const closed = new Promise<void>((resolve) => Listener.prototype.close.call(server, () => resolve()));
  api.endStreams();
  http2?.close();
  undecided?.destroyAll();
  const closeIdle = (): void => {
    const isSending = [...connections.keys()].some(({ writableLength }) => writableLength > 0);
    if (!isSending) return server.closeIdleConnections();
    // Clients that keep a connection for later must see it end before they send a request to a member that has stopped.
    for (const [connection, answer] of connections) {
      if (connection.writableLength === 0 && answer?.closed === true) connection.destroy();
    }
  };
  closeIdle();
  // Idle connections are closed repeatedly: an answer that was begun before the stop may leave its connection open for
  // a next request.
  const idle = setInterval(closeIdle, idleCheckIntervalMs);
  const deadline = setTimeout(() => {
    for (const socket of sockets) socket.destroy();
  }, deadlineMs);
  await closed;
  clearInterval(idle);
  clearTimeout(deadline);
}

/** Refuses a header `Expect` of anything but 100-continue. The body may never come, so the connection is closed. */
function refuseExpectation(_: IncomingMessage, response: ServerResponse): void {
  const body = JSON.stringify(errorBody('invalid_request', 'the Expect header supports only 100-continue', {}));
  response.writeHead(errorTable.invalid_request.status, { 'Content-Type': 'application/json', Connection: 'close' });
  response.end(body);
}

/**
 * Answers a request that Node's parser has refused. It never reaches a route, but gets the API's one shape of error all
 * the same.
 */
function answerUnreadable(error: Error & { code?: string }, socket: Socket): void {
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
