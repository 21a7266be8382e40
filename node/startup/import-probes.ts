/**
 * Serves the client and metrics ports during an import from etcd. Like an etcd without a quorum, the member passes
 * liveness probes and fails readiness probes. Plain `/health` is used as both. It fails, because a rolling update would
 * otherwise continue with the next member, and take the quorum from a running etcd.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Log } from '../../platform/runtime/log.ts';
import type { Listeners } from '../config/listeners.ts';
import { sendText } from '../etcd/probes.ts';
import { type HttpServer, type ServerTls, startHttpServer } from '../http-api/server/http-server.ts';
import type { Http2Acceptor } from '../http2/port-sharing.ts';
import type { HostPort } from '../transport/address.ts';

const REASON = "the member is importing etcd's data";
const PROBE_ADVICE =
  '/health fails until the import is complete, and a restart repeats the import. If this is a liveness or startup ' +
  'probe, change it to /livez or /health?serializable=true';

/** gRPC clients then try another member, as they do when the port is closed. */
const NO_HTTP2: Http2Acceptor = { accept: (socket) => void socket.destroy(), close: () => {} };

function respond(request: IncomingMessage, response: ServerResponse, onHealthFailed: () => void): void {
  const [path = '', search] = request.url!.split('?', 2);
  const sendJson = (status: number, body: object): void =>
    void response.writeHead(status, { 'Content-Type': 'application/json' }).end(JSON.stringify(body));
  response.setHeader('Connection', 'close');
  if (/^\/livez(?:\/|$)/.test(path)) sendText(response, 200, 'ok\n');
  else if (path !== '/health') sendText(response, 503, `${REASON}\n`);
  else if (new URLSearchParams(search).get('serializable') === 'true') sendJson(200, { health: 'true', reason: '' });
  else {
    onHealthFailed();
    sendJson(503, { health: 'false', reason: REASON });
  }
}

export class ImportProbes {
  readonly #servers: HttpServer[] = [];

  get isOpen(): boolean {
    return this.#servers.length > 0;
  }

  async open({ client, metrics }: Listeners<HostPort>, tls: ServerTls | null, log: Log): Promise<void> {
    let hasWarned = false;
    const warnOnce = (): void => {
      if (!hasWarned) log('warn', 'etcd_import_probe_failed', { message: PROBE_ADVICE });
      hasWarned = true;
    };
    for (const { at, security } of [...client, ...metrics]) {
      const allowsPlaintext = security === 'Both';
      const server = await startHttpServer({
        api: { listener: (request, response) => respond(request, response, warnOnce), endStreams: () => {} },
        listen: at,
        tls: security === 'Plain' ? null : { ...tls!, allowsPlaintext },
        ...(allowsPlaintext && { http2: NO_HTTP2 }),
      });
      this.#servers.push(server);
    }
  }

  async close(): Promise<void> {
    await Promise.all(this.#servers.splice(0).map((server) => server.close(0)));
  }
}
