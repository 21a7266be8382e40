/**
 * A member's client port. The HTTP API, the etcd API (gRPC and JSON gateway), the web UI and the metrics share the
 * same listeners and one member.
 */

import type { RequestListener } from 'node:http';
import { resolve } from 'node:path';
import { diskSizeOf, freshUnlessHung, lastMeasured } from '../../platform/process/disk-size.ts';
import { VERSION } from '../../platform/process/version.ts';
import { systemClock } from '../../platform/runtime/clock.ts';
import type { Log } from '../../platform/runtime/log.ts';
import type { Config } from '../config/config.ts';
import { logContainedErrors } from '../diagnostics/contained-error-log.ts';
import { logRefusals } from '../diagnostics/refusal-log.ts';
import { logSlowRequests } from '../diagnostics/slow-log.ts';
import { type EtcdLimits, fixedLimits } from '../etcd/context.ts';
import { createEtcdApi } from '../etcd/etcd-api.ts';
import type { LockCalls } from '../etcd/lock-calls.ts';
import type { StreamedLists } from '../etcd/streamed-lists.ts';
import type { HealthServer } from '../http-api/health-server.ts';
import { createHttpApi } from '../http-api/http-api.ts';
import { type AdminAuth, adminCredentialsOf } from '../http-api/server/admin-auth.ts';
import { restrictBrowserHosts } from '../http-api/server/browser-hosts.ts';
import type { Drain } from '../http-api/server/drain.ts';
import type { HttpServer, ServerTls } from '../http-api/server/http-server.ts';
import { type ApiLimits, fixedApiLimits } from '../http-api/server/limits.ts';
import { statusOverHttp } from '../http-api/server/status-over-http.ts';
import { ClientMover } from '../http2/client-mover.ts';
import { assertSameOrigin } from '../http2/same-origin.ts';
import { Http2Server, type Http2Service, http2Limits } from '../http2/server.ts';
import type { Metrics } from '../metrics/metrics.ts';
import { grpcMetrics, httpMetrics } from '../metrics/request-metrics.ts';
import { etcdSnapshotOf } from '../migration/snapshot-file/to-etcd.ts';
import { logAuthFailures } from '../server/auth/failure-log.ts';
import type { Tokens } from '../server/auth/user-tokens.ts';
import { findMove, passesProbe } from '../server/health/effects.ts';
import type { Fault } from '../server/health/policy.ts';
import type { LocalMember } from '../server/member.ts';
import type { ReloadingTls } from '../transport/tls/tls.ts';
import type { Addresses } from './addresses.ts';
import { startListeners } from './listeners.ts';
import type { StartMode } from './start-mode.ts';
import type { MemberTls } from './tls-files.ts';

/** JSON is larger than the bytes that it carries, because of base64 and escapes. */
const JSON_OVERHEAD = 1.7;

export type ClientPortParts = {
  readonly config: Config;
  readonly mode: StartMode;
  readonly addresses: Addresses;
  readonly member: LocalMember;
  readonly tokens: Tokens;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly drain: Drain;
  readonly health: HealthServer | null;
  readonly peerTls: ReloadingTls | null;
  readonly clientTls: ReloadingTls | null;
  /** If set, calls of etcd's API wait for it. */
  readonly started: Promise<void> | undefined;
};

export type ClientPort = {
  readonly server: Pick<HttpServer, 'close'>;
  readonly lockCalls: LockCalls;
  readonly lists: StreamedLists;
};

export async function startClientPort({
  config,
  mode,
  addresses,
  member,
  tokens,
  log,
  metrics,
  drain,
  health,
  peerTls,
  clientTls,
  started,
}: ClientPortParts): Promise<ClientPort> {
  const { etcdAccess } = config;
  const advertisedUrls = [addresses.advertiseClientUrl, ...config.otherClientUrls];
  const rules =
    etcdAccess &&
    (await import('./etcd-access.ts')).etcdRules(etcdAccess, advertisedUrls, member, config.requestTimeoutMs);
  const caFile = config.clientTls?.caFile ?? null;
  const faults = (): readonly Fault[] => drain.faults(member.faults());
  const move = () => findMove(faults(), mode.etcdFlags === null ? 'node' : 'etcd');
  const mover = new ClientMover({ move, clock: systemClock, log });
  const disk = () => diskSizeOf(resolve(config.dataDir));
  const certificates = () => certificatesOf({ peerTls, clientTls });
  const shownMetrics = httpMetrics(metrics, {
    status: () => member.status(),
    isReady: () => passesProbe(faults(), 'ready'),
    hasQuotaAlarm: () => member.membersOverQuota().length > 0,
    disk: freshUnlessHung(disk),
    certificates,
    peers: () => member.replica?.peers.states() ?? [],
    counts: () => member.counts(),
    admission: member.admission,
    engineBacklog: () => member.engineBacklog(),
  });
  logAuthFailures(member.admission, log);
  logContainedErrors(member.admission, log);
  logRefusals(member.admission, log);
  logSlowRequests(member.admission, config.slowRequestMs, log);
  health?.watch({ member, metrics: shownMetrics });
  const adminAuth: AdminAuth = {
    tokenFile: config.adminTokenFile,
    // In etcd, a certificate grants no more than the permissions of its user.
    certificateNames: caFile === null || etcdAccess !== null ? null : 'Any',
    certificatePolicy: config.adminCertificates === 'any' ? 'any' : 'root',
  };
  const restrictions = { requiresAuth: config.requireAuth, requiresCertificate: config.requiresCertificateWithoutAuth };
  const api = createHttpApi(
    {
      member,
      metrics: shownMetrics,
      drain,
      mover,
      adminAuth,
      ...restrictions,
      tokens,
      limits: apiLimits(config),
      log,
      audit: (event, fields) => log('info', event, fields),
      version: VERSION,
      disk: lastMeasured(disk),
      certificates,
      statusOf: statusOverHttp(() => clientTls?.requestOptions() ?? null),
      etcdSnapshotOf,
    },
    rules?.authorize,
  );
  const { grpc, gateway, lockCalls, lists } = createEtcdApi(
    {
      member,
      mover,
      faults,
      version: VERSION.etcdserver,
      peerScheme: config.peerScheme,
      started,
      reconfiguration:
        mode.etcdFlags !== null
          ? { ...config.membership, connectedMs: (id) => member.replica?.peers.connectedMs(id) ?? null }
          : undefined,
      limits: etcdLimits(config),
      policies: config,
      ...restrictions,
      adminCredentialsOf: (request) => adminCredentialsOf(adminAuth, request, log),
      tokens,
      etcdSnapshotOf,
      log,
      observe: grpcMetrics(metrics),
      meter: metrics.etcd?.calls,
    },
    rules?.assertOrigin ?? assertSameOrigin,
  );
  const serve: RequestListener = (request, response) => {
    if (!gateway.serve(request, response)) api.listener(request, response);
  };
  const browserAccess = {
    allowedNames: config.browserHosts ?? [],
    howToAllow: (name: string) => `restart with --browser-hosts ${name}`,
    advertisedUrls,
    appliesTo: () => config.browserHosts !== null || (clientTls === null && !member.auth().isEnabled),
  };
  const server = await startListeners(addresses.listeners, {
    http: rules?.forClients(serve) ?? restrictBrowserHosts(browserAccess, serve),
    metrics: rules?.forMetrics(serve) ?? null,
    endStreams: () => {
      api.endStreams();
      gateway.endStreams();
    },
    grpc,
    admission: member.admission,
    http2: (service: Http2Service) =>
      new Http2Server({
        service,
        admission: member.admission,
        mover,
        limits: { ...http2Limits, maxStreams: config.maxConcurrentStreams },
      }),
    tls: clientTls && serverTls(config, clientTls, log),
  });
  return { server, lockCalls, lists };
}

function serverTls({ clientTls, etcdAccess }: Config, files: ReloadingTls, log: Log): ServerTls {
  const caFlag = clientTls?.flags?.ca ?? '--client-tls-ca';
  const optional = clientTls?.caFile === null ? 'None' : 'Request';
  return {
    files,
    clientCertificates: clientTls?.requireClientCert === true ? 'Require' : optional,
    commonName: etcdAccess === null ? 'First' : etcdAccess.certificatesNameUsers ? 'Last' : 'None',
    onRefused: (refusal) =>
      log('warn', 'client_tls_refused', { ...refusal, reason: refusal.reason.replace('--client-tls-ca', caFlag) }),
  };
}

function certificatesOf({ peerTls, clientTls }: MemberTls) {
  return (['peer', 'client'] as const).flatMap((use) => {
    const tls = use === 'peer' ? peerTls : clientTls;
    return tls === null ? [] : [{ use, notAfterMs: tls.notAfterMs, problem: tls.problem, warning: tls.warning }];
  });
}

function apiLimits(config: Config): ApiLimits {
  return {
    ...fixedApiLimits,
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
