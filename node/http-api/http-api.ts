/** The HTTP API of a member: Express with the routes of routes.ts, plus a fast path for keys and literal paths. */

import type { IncomingMessage, ServerResponse } from 'node:http';
import express, { type ErrorRequestHandler, type Request, type Response } from 'express';
import { LoadSampler } from '../diagnostics/load-sampler.ts';
import { AuthorizedMember } from '../server/auth/authorized-member.ts';
import { statusToJson } from './json/status-json.ts';
import { keyPathPrefix, keyRoute, serveKeyInPath } from './routes/kv-key.ts';
import { findConsoleRedirect } from './routes/ui.ts';
import { type Method, type Route, routes } from './routes.ts';
import { adminCredentialsOf } from './server/admin-auth.ts';
import { ClusterView } from './server/cluster-view.ts';
import type { ApiContext, HttpApiOptions } from './server/context.ts';
import { invalid } from './server/errors.ts';
import { Exchange } from './server/exchange.ts';
import { MemberEvents } from './server/member-events.ts';
import { OpenStreams } from './server/open-streams.ts';
import { RecentPromotion } from './server/recent-promotion.ts';
import { recognizeAdministrator } from './server/recognize-administrator.ts';
import { RequestCounts } from './server/request-counts.ts';
import { UploadProgress } from './server/upload-progress.ts';

export type HttpApi = {
  /** The listener for `http.createServer`. */
  readonly listener: (request: IncomingMessage, response: ServerResponse) => void;
  /** Ends watches and event streams, and makes all later responses close their connections. */
  endStreams(): void;
};

/** An additional access check before each route. @throws RequestError */
export type Authorize = (exchange: Exchange, route: Route) => void;

export function createHttpApi(options: HttpApiOptions, authorize?: Authorize): HttpApi {
  const { limits, member, statusOf } = options;
  const api: ApiContext = {
    ...options,
    authorize: (credentials, request) => new AuthorizedMember(member, credentials, request),
    counts: new RequestCounts(limits, member.admission),
    streams: new OpenStreams(limits.heartbeatIntervalMs, () => member.assertHasLeader()),
    clusterView: new ClusterView(async () => statusToJson(await member.status()), statusOf, limits.viewIntervalMs),
    uploads: new UploadProgress(),
    memberEvents: new MemberEvents(member),
    loadSampler: new LoadSampler(member.admission),
    recentPromotion: new RecentPromotion(),
  };
  const app = express();
  app.disable('x-powered-by');
  app.disable('etag');
  app.enable('case sensitive routing');
  app.enable('strict routing');
  for (const route of routes) {
    // `app.all` would register the handler separately for each HTTP method, which slows down startup.
    app.route(route.path).all((request, response) => {
      const exchange = new Exchange(api, request, response, route.path);
      return serve(exchange, route, request.params as Readonly<Record<string, string>>, authorize);
    });
  }
  app.use((request, response) => {
    const exchange = new Exchange(api, request, response, unknownRoute);
    const location = findConsoleRedirect(exchange);
    if (location !== undefined) return exchange.send(302, ['Location', location], '');
    exchange.refuse(
      'not_found',
      `unknown path ${exchange.path}; docs/reference/http-api.md lists the API, and the web console is at /ui`,
    );
  });
  const onError: ErrorRequestHandler = (error: unknown, request, response, _next) => {
    const exchange = new Exchange(api, request, response, unknownRoute);
    exchange.fail(isBadPath(error) ? invalid('the path is not valid percent-encoded UTF-8') : error);
  };
  app.use(onError);
  return {
    listener: (request, response) => {
      // Like etcd, accept OPTIONS on every path. Load balancers use it as a health check, and HAProxy does so by
      // default.
      if (request.method === 'OPTIONS') return new Exchange(api, request, response, unknownRoute).send(200, [], '');
      // Express raises the CPU time of a small request from 40 us to 58 us, so it gets only the paths that need parsing.
      const url = request.url!;
      if (url.startsWith(keyPathPrefix)) return void serveKeyInPath(new Exchange(api, request, response, keyRoute));
      const route = routesByLiteralPath.get(url.split('?', 1)[0]!);
      if (route !== undefined) void serve(new Exchange(api, request, response, route.path), route, {}, authorize);
      else
        app(request as Request, response as Response, () =>
          refuseTarget(new Exchange(api, request, response, unknownRoute)),
        );
    },
    endStreams: () => api.streams.close(),
  };
}

const routesByLiteralPath: ReadonlyMap<string, Route> = new Map(
  routes.filter(({ path }) => !path.includes(':')).map((route) => [route.path, route]),
);

/** All unknown paths share one metrics label, to bound cardinality. */
const unknownRoute = 'unknown';

async function serve(
  exchange: Exchange,
  route: Route,
  parameters: Readonly<Record<string, string>>,
  authorize: Authorize | undefined,
): Promise<void> {
  const { request } = exchange;
  try {
    const method = request.method === 'HEAD' ? 'GET' : request.method;
    const handler = Object.hasOwn(route.methods, method!) ? route.methods[method as Method] : undefined;
    if (handler === undefined) {
      const allowed = Object.keys(route.methods)
        .flatMap((one) => (one === 'GET' ? ['GET', 'HEAD'] : [one]))
        .join(', ');
      return exchange.refuse('method_not_allowed', `${route.path} supports the methods ${allowed}`, {}, [
        'Allow',
        allowed,
      ]);
    }
    if (route.access === 'Administrator') await assertAdministrator(exchange);
    else if (route.access === 'Open' && method === 'GET') await recognizeAdministrator(exchange);
    // Only etcd's rules protect the status.
    else if (authorize !== undefined && route.path === '/v1/status') await recognizeAdministrator(exchange);
    authorize?.(exchange, route);
    if (route.access !== 'Probe' && !route.isDiagnostic) exchange.admit();
    await handler(exchange, parameters);
  } catch (error) {
    await exchange.failExplained(error);
  }
}

/**
 * Accepts administrator credentials or, if authentication is enabled, the token of a user with the root role, as gRPC
 * does.
 * @throws RequestError
 */
async function assertAdministrator(exchange: Exchange): Promise<void> {
  const { api, request } = exchange;
  const { check } = await adminCredentialsOf(api.adminAuth, request, api.log);
  exchange.member.recognizeAdministrator(check);
  if (api.adminAuth.tokenFile !== null || api.adminAuth.certificateNames !== null)
    exchange.member.require('administer');
}

/** Rejects a malformed request target such as `http://[::1`. Express finds no path in it and calls no route. */
function refuseTarget(exchange: Exchange): void {
  exchange.fail(invalid('the request target is not a valid path or URL'));
}

/** Whether Express threw this error because it could not decode a path parameter. */
function isBadPath(error: unknown): boolean {
  return error instanceof URIError || (error instanceof Error && 'status' in error && error.status === 400);
}
