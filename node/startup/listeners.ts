/** Opens a member's client and metrics listeners. */

import type { RequestListener } from 'node:http';
import type { Admission } from '../admission/admission.ts';
import type { Listener, Listeners } from '../config/listeners.ts';
import { type HttpServer, type ServerTls, startHttpServer } from '../http-api/server/http-server.ts';
import type { Http2Acceptor } from '../http2/port-sharing.ts';
import type { Http2Service } from '../http2/server.ts';
import type { HostPort } from '../transport/address.ts';

export type Handlers = {
  readonly http: RequestListener;
  /** Null only if there are no metrics listeners. */
  readonly metrics: RequestListener | null;
  readonly grpc: Http2Service;
  readonly admission: Admission;
  readonly endStreams: () => void;
  readonly http2: (service: Http2Service) => Http2Acceptor;
  readonly tls: ServerTls | null;
};

const NO_GRPC: Http2Service = { takes: () => false, serve: () => null, close: () => {} };

const onlyGrpc: RequestListener = (_request, response) => {
  response.writeHead(404, { 'Content-Type': 'text/plain; charset=utf-8' });
  response.end('this port serves only gRPC: send HTTP requests to one of --listen-client-http-urls\n');
};

/** If one listener cannot be opened, closes the others and rejects with the system's error. */
export async function startListeners(
  { client, metrics }: Listeners<HostPort>,
  handlers: Handlers,
): Promise<Pick<HttpServer, 'close'>> {
  const servers: HttpServer[] = [];
  const close = async (deadlineMs: number): Promise<void> => {
    await Promise.all(servers.map((server) => server.close(deadlineMs)));
  };
  const start = async (
    { at, security }: Listener<HostPort>,
    listener: RequestListener,
    service: Http2Service,
    verifyCallerAddress: boolean,
  ): Promise<void> => {
    const tls =
      security === 'Plain' ? null : { ...handlers.tls!, allowsPlaintext: security === 'Both', verifyCallerAddress };
    const api = { listener, endStreams: handlers.endStreams };
    servers.push(
      await startHttpServer({
        api,
        listen: at,
        tls,
        admission: handlers.admission,
        http2: handlers.http2(service),
      }),
    );
  };
  try {
    for (const one of client) {
      await start(
        one,
        one.serves === 'Grpc' ? onlyGrpc : handlers.http,
        one.serves === 'Http' ? NO_GRPC : handlers.grpc,
        false,
      );
    }
    // etcd checks the caller's address on its metrics listeners, but not on its client listeners.
    for (const one of metrics) await start(one, handlers.metrics!, NO_GRPC, true);
  } catch (error) {
    await close(0);
    throw error;
  }
  return { close };
}
