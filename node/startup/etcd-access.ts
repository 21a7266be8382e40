/** etcd's access rules for HTTP requests. They also cover Quorate's own API, so that it is no more open than etcd's. */
import type { IncomingHttpHeaders, IncomingMessage, RequestListener } from 'node:http';
import { TLSSocket } from 'node:tls';
import { RequestError } from '../../platform/runtime/request-error.ts';
import type { EtcdAccess } from '../config/listeners.ts';
import { sendText, serveProbe } from '../etcd/probes.ts';
import type { Authorize } from '../http-api/http-api.ts';
import type { Route } from '../http-api/routes.ts';
import { restrictBrowserHosts } from '../http-api/server/browser-hosts.ts';
import type { Exchange } from '../http-api/server/exchange.ts';
import { clientConnectionOf } from '../http2/port-sharing.ts';
import { assertSameOrigin } from '../http2/same-origin.ts';
import type { Member } from '../server/api/types.ts';

export type EtcdRules = {
  /** The origin check of the JSON gateway. @throws RequestError */
  readonly assertOrigin: (headers: IncomingHttpHeaders) => void;
  readonly authorize: Authorize;
  /** Wraps the handler of the client listeners. */
  readonly forClients: (serve: RequestListener) => RequestListener;
  /** Restricts the handler of the client listeners to the paths that `--listen-metrics-urls` serves. */
  readonly forMetrics: (serve: RequestListener) => RequestListener;
};

export function etcdRules(
  { origins, hosts }: EtcdAccess,
  advertisedUrls: readonly string[],
  member: Member,
  timeoutMs: number,
): EtcdRules {
  const allowedOrigin = ({ origin }: IncomingHttpHeaders): string | undefined => {
    // etcd admits all origins by default. Without authentication, any web page could then read and erase the keys.
    const admitsAll = origins.length === 0 ? member.auth().isEnabled : origins.includes('*');
    return admitsAll ? '*' : origins.find((allowed) => allowed === origin);
  };
  const browserAccess = {
    // A whitelist is checked for every caller, below.
    allowedNames: hosts.length > 0 ? ['*'] : [],
    howToAllow: (name: string) =>
      `restart with --host-whitelist ${name}, and list there every other name and address that HTTP clients and probes use`,
    advertisedUrls,
    appliesTo: (request: IncomingMessage) =>
      !isOverTls(request) && !member.auth().isEnabled && allowedOrigin(request.headers) === undefined,
  };
  const restrictsHosts = hosts.length > 0 && !hosts.includes('*');
  return {
    assertOrigin: (headers) => {
      if (allowedOrigin(headers) === undefined) assertSameOrigin(headers);
    },
    authorize,
    forClients: (serve) =>
      restrictBrowserHosts(browserAccess, (request, response) => {
        if (restrictsHosts && !isOverTls(request) && !hosts.includes(hostOf(request))) {
          return sendText(response, 421, `the host '${hostOf(request)}' is not allowed: add it to --host-whitelist\n`);
        }
        const origin = ETCD_PATHS.test(request.url!) ? allowedOrigin(request.headers) : undefined;
        if (origin !== undefined) {
          response.setHeader('Access-Control-Allow-Origin', origin);
          response.setHeader('Access-Control-Allow-Methods', 'POST, GET, OPTIONS, PUT, DELETE');
          response.setHeader('Access-Control-Allow-Headers', 'accept, content-type, authorization');
        }
        if (request.method === 'OPTIONS' || !serveProbe(member, timeoutMs, request, response)) serve(request, response);
      }),
    forMetrics: (serve) => (request, response) => {
      if (/^\/(?:metrics|health)(?:\?|$)/.test(request.url!)) serve(request, response);
      else if (!serveProbe(member, timeoutMs, request, response)) {
        sendText(response, 404, 'not found: this port serves /metrics, /health, /livez and /readyz\n');
      }
    },
  };
}

/**
 * Only etcd's paths get CORS headers. Quorate's own API gets none, because it accepts client certificates, which a
 * browser would send automatically for a page of any origin.
 */
const ETCD_PATHS = /^\/+(?:v3|v3beta|version|metrics|health|livez|readyz)(?:[/?]|$)/;

/**
 * Disabled routes, and the etcd flags that replace them. The routes work on a member without a cluster, which has no
 * users and so could not authenticate the caller.
 */
const REPLACED_BY_FLAGS: ReadonlyMap<string, string> = new Map([
  ['/v1/bootstrap', '--initial-cluster'],
  ['/v1/join', '--initial-cluster-state existing'],
  ['/v1/recover', '--force-new-cluster'],
]);

/** Routes that require an authenticated user, like their etcd equivalents Status and MemberList. */
const FOR_USERS: ReadonlySet<string> = new Set(['/v1/status', '/v1/events', '/v1/cluster']);

function authorize(exchange: Exchange, { path, access }: Route): void {
  const flag = REPLACED_BY_FLAGS.get(path);
  if (flag !== undefined) {
    throw new RequestError(
      'permission_denied',
      `${path} is disabled on a member that was started as etcd: use ${flag}`,
    );
  }
  if (FOR_USERS.has(path)) exchange.member.require('describeCluster');
  else if (access === 'Administrator') exchange.member.require('administer');
}

function isOverTls(request: IncomingMessage): boolean {
  return clientConnectionOf(request) instanceof TLSSocket;
}

/** The Host header without its port. */
function hostOf({ headers: { host = '' } }: IncomingMessage): string {
  return host.replace(/^(?:\[(.*)\]|([^:]*)):\d*$/, '$1$2');
}
