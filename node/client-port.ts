/**
 * A member's client port. The HTTP API, the etcd API (gRPC and JSON gateway), the web UI and the metrics share one
 * listener and one member.
 */
import { resolve } from 'node:path';
import type { ApiReadiness } from '../client/types.ts';
import type { Addresses } from './addresses.ts';
import { type AdminAuth, assertAdmin, hasAdminToken } from './api/admin-auth.ts';
import type { Drain } from './api/drain.ts';
import type { HealthServer } from './api/health-server.ts';
import { createHttpApi } from './api/http-api.ts';
import { type HttpServer, startHttpServer } from './api/http-server.ts';
import { type ApiLimits, defaultApiLimits } from './api/limits.ts';
import { assertSameOrigin } from './api/same-origin.ts';
import { statusOverHttp } from './api/status-over-http.ts';
import type { Config } from './config/config.ts';
import { type EtcdLimits, fixedLimits } from './etcd/context.ts';
import { createEtcdApi } from './etcd/etcd-api.ts';
import { etcdSnapshotOf } from './etcd/snapshot-file/to-etcd.ts';
import { Http2Server, http2Limits } from './http2/server.ts';
import { grpcMetrics } from './metrics/grpc-metrics.ts';
import { httpMetrics } from './metrics/http-metrics.ts';
import type { Metrics } from './metrics/metrics.ts';
import { diskSizeOf, lastMeasured } from './process/disk-size.ts';
import { clientCredentials } from './process/tls-files.ts';
import { VERSION } from './process/version.ts';
import type { Tokens } from './server/auth/user-tokens.ts';
import type { LocalMember } from './server/member.ts';
import type { Observer } from './server/observer.ts';
import type { ReloadingTls } from './transport/tls.ts';

/** JSON is larger than the bytes that it carries, because of base64 and escapes. */
const JSON_OVERHEAD = 1.7;

export type ClientPortParts = {
  readonly config: Config;
  readonly addresses: Addresses;
  readonly member: LocalMember;
  readonly tokens: Tokens;
  readonly log: Observer['log'];
  readonly metrics: Metrics;
  readonly drain: Drain;
  readonly health: HealthServer | null;
  readonly peerTls: ReloadingTls | null;
  readonly clientTls: ReloadingTls | null;
};

export function startClientPort({
  config,
  addresses,
  member,
  tokens,
  log,
  metrics,
  drain,
  health,
  peerTls,
  clientTls,
}: ClientPortParts): Promise<HttpServer> {
  const caFile = config.clientTls?.caFile ?? null;
  const readiness = (): ApiReadiness => drain.readiness(member.readiness());
  const disk = () => diskSizeOf(resolve(config.dataDir));
  const shownMetrics = httpMetrics(metrics, {
    status: () => member.status(),
    isReady: () => readiness().ready,
    disk,
    certificates: () => [
      ...(peerTls === null ? [] : [{ use: 'peer' as const, notAfterMs: peerTls.notAfterMs }]),
      ...(clientTls === null ? [] : [{ use: 'client' as const, notAfterMs: clientTls.notAfterMs }]),
    ],
    peers: () => member.replica?.peers.states() ?? [],
    counts: () => member.counts(),
  });
  health?.watch({ member, metrics: shownMetrics });
  const logger = { error: (fields: object, event: string) => log('error', event, { ...fields }) };
  const adminAuth: AdminAuth = {
    tokenFile: config.adminTokenFile,
    certificateNames: caFile === null ? null : 'Any',
    certificatePolicy: config.adminCertificates,
  };
  const api = createHttpApi({
    member,
    metrics: shownMetrics,
    drain,
    adminAuth,
    tokens,
    limits: apiLimits(config),
    logger,
    version: VERSION,
    disk: lastMeasured(disk),
    statusOf: statusOverHttp(() => clientTls && clientCredentials(clientTls)),
    etcdSnapshotOf,
  });
  const { grpc, gateway } = createEtcdApi(
    {
      member,
      readiness,
      version: VERSION.etcdserver,
      peerScheme: config.peerTls === null ? 'http' : 'https',
      limits: etcdLimits(config),
      assertAdmin: async (request) => void (await assertAdmin(adminAuth, member.auth(), request, logger)),
      hasAdminToken: (authorization) => hasAdminToken(authorization, adminAuth.tokenFile, logger),
      tokens,
      log: logger,
      observe: grpcMetrics(metrics),
    },
    assertSameOrigin,
  );
  const whenGiven = config.clientTls?.requireClientCert === true ? 'Require' : 'Request';
  const clientCertificates = caFile === null ? 'None' : whenGiven;
  return startHttpServer({
    api: {
      listener: (request, response) => {
        if (!gateway.serve(request, response)) api.listener(request, response);
      },
      endStreams: () => {
        api.endStreams();
        gateway.endStreams();
      },
    },
    listen: addresses.listeners.client[0]!.at,
    tls:
      clientTls === null
        ? null
        : {
            files: clientTls,
            clientCertificates,
            onRefused: (refusal) => log('warn', 'client_tls_refused', { ...refusal }),
          },
    http2: new Http2Server({
      service: grpc,
      responseBudget: member.responseBudget,
      isDraining: () => drain.isOn,
      limits: http2Limits,
    }),
  });
}

function apiLimits(config: Config): ApiLimits {
  return {
    ...defaultApiLimits,
    maxRequestBytes: config.maxRequestBytes,
    maxTxnOperations: config.maxTxnOperations,
    maxJsonBytes: Math.ceil(config.maxRequestBytes * JSON_OVERHEAD),
    requestTimeoutMs: config.requestTimeoutMs,
  };
}

function etcdLimits(config: Config): EtcdLimits {
  return {
    ...fixedLimits,
    maxRequestBytes: config.maxRequestBytes,
    maxTxnOperations: config.maxTxnOperations,
    requestTimeoutMs: config.requestTimeoutMs,
    electionTimeoutMs: config.electionTimeoutMs,
    watchProgressIntervalMs: config.watchProgressIntervalMs,
  };
}
