/**
 * A separate port for supervisors and monitoring. It always uses plain HTTP, because the kubelet and Prometheus have no
 * client certificate. It responds even while the member is still loading its log.
 */

import { createServer, type IncomingMessage, type RequestListener, type ServerResponse } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { LISTEN_BACKLOG } from '../admission/scheduler.ts';
import type { MemberInfo } from '../server/api/types.ts';
import { buildReadiness } from '../server/health/effects.ts';
import type { Fault } from '../server/health/policy.ts';
import { prestop } from './routes/prestop.ts';
import type { HttpMetrics } from './server/context.ts';
import type { Drain } from './server/drain.ts';
import { serveInTurns } from './server/request-turns.ts';

/** The member and its metrics, available once the member has opened its data directory. */
export type ProbeTarget = { readonly member: MemberInfo; readonly metrics: HttpMetrics };

export type HealthServerOptions = {
  readonly listen: { readonly host: string; readonly port: number };
  readonly drain: Drain;
  readonly prestopTimeoutMs: number;
  /**
   * The secret in the path `/prestop/KEY`. The call needs protection because it makes the member unready. If null,
   * `/prestop` is open to any caller.
   */
  readonly prestopKey: string | null;
  /** The minimum wait of `/prestop`. See `PrestopOptions.drainMs`. */
  readonly drainMs: number;
  readonly onPrestop: (reply: object) => void;
};

export type HealthServer = {
  readonly address: AddressInfo;
  watch(target: ProbeTarget): void;
  /** Closes the port without finishing pending responses. A probe then gets a connection error, which is sufficient. */
  close(): Promise<void>;
};

type Call = (target: ProbeTarget | null, request: IncomingMessage, response: ServerResponse) => Promise<void> | void;

const STARTING: readonly Fault[] = [{ kind: 'Parked', message: 'starting: loading the log and the store' }];

/** Rejects with the system's error (EADDRINUSE, EACCES) when it cannot listen. */
export async function startHealthServer(options: HealthServerOptions): Promise<HealthServer> {
  let target: ProbeTarget | null = null;
  const calls = callsOf(options);
  const serveNow: RequestListener = (request, response) => void serve(calls, target, request, response);
  let serveInTurn = serveNow;
  const used = new WeakSet<Socket>();
  const server = createServer({ keepAliveTimeout: 75_000, requestTimeout: 10_000 }, (request, response) => {
    // The kubelet opens a connection for each probe, so its probes never wait.
    if (used.has(request.socket)) return serveInTurn(request, response);
    used.add(request.socket);
    serveNow(request, response);
  });
  // These connections use the same file descriptors as those of the client port.
  server.on('connection', (socket) => target?.member.admission.accept(socket));
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen({ ...options.listen, backlog: LISTEN_BACKLOG }, resolve);
  });
  // A failed accept, for example without a free file descriptor, loses only that connection.
  server.on('error', () => {});
  return {
    address: server.address() as AddressInfo,
    watch: (ready) => {
      target = ready;
      serveInTurn = serveInTurns(ready.member.admission, serveNow);
    },
    close: async () => {
      const closed = new Promise<void>((resolve) => server.close(() => resolve()));
      server.closeAllConnections();
      await closed;
    },
  };
}

function callsOf(options: HealthServerOptions): Map<string, Call> {
  const { drain, prestopTimeoutMs: timeoutMs, prestopKey, drainMs, onPrestop } = options;
  const livez: Call = (_target, _request, response) => send(response, 200, 'text/plain; charset=utf-8', 'ok\n');
  const readyz: Call = (target, request, response) => {
    const { ready, checks } = buildReadiness(drain.faults(target?.member.faults() ?? STARTING), 'healthPort');
    const isVerbose = request.url!.endsWith('?verbose');
    sendJson(response, ready ? 200 : 503, {
      ready,
      // Lets a supervisor distinguish a long log replay from a failed member.
      ...(target === null ? { opening: true } : {}),
      checks: isVerbose ? checks : checks.filter(({ ok }) => !ok),
    });
  };
  const metrics: Call = async (target, request, response) => {
    if (target === null) return sendJson(response, 503, buildReadiness(STARTING, 'healthPort'));
    const { admission } = target.member;
    const scrape = admission.begin(admission.clients.of(request.socket), `${request.method} /metrics`);
    response.once('close', () => scrape.end(response.writableFinished ? response.statusCode : 'Canceled'));
    const { contentType, text } = await scrape.runIn(admission.scrapes, () => target.metrics.exposition());
    send(response, 200, contentType, text);
  };
  const beforeStop: Call = async (target, _request, response) => {
    const gone = new AbortController();
    response.once('close', () => gone.abort());
    const reply =
      target === null
        ? { waited_ms: 0, quorum_critical: false }
        : await prestop({ status: () => target.member.status(), drain, timeoutMs, drainMs }, gone.signal);
    onPrestop(reply);
    sendJson(response, 200, reply);
  };
  return new Map([
    ['/livez', livez],
    ['/readyz', readyz],
    ['/metrics', metrics],
    [prestopKey === null ? '/prestop' : `/prestop/${prestopKey}`, beforeStop],
  ]);
}

async function serve(
  calls: ReadonlyMap<string, Call>,
  target: ProbeTarget | null,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const path = request.url!.split('?', 1)[0]!;
  const call = calls.get(path);
  if (call === undefined)
    return sendJson(response, 404, { error: 'not found: this port serves /livez, /readyz, /metrics and /prestop' });
  if (request.method !== 'GET' && request.method !== 'HEAD') {
    return sendJson(response, 405, { error: `${path} supports only GET` });
  }
  try {
    await call(target, request, response);
  } catch (error) {
    sendJson(response, 500, { error: error instanceof Error ? error.message : String(error) });
  }
}

function sendJson(response: ServerResponse, status: number, body: unknown): void {
  send(response, status, 'application/json', `${JSON.stringify(body)}\n`);
}

function send(response: ServerResponse, status: number, contentType: string, body: string): void {
  if (response.destroyed) return;
  response.writeHead(status, { 'Content-Type': contentType, 'Content-Length': Buffer.byteLength(body) });
  response.end(body);
}
