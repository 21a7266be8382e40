/** The HTTP API of one member: express with the routes of routes.ts, and a short way for single keys. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import express, { type ErrorRequestHandler, type Request, type Response } from 'express';
import { assertAdmin, bearerToken, hasAdminToken } from './admin-auth.ts';
import { Admission } from './admission-control.ts';
import { ClusterView } from './cluster-view.ts';
import type { ApiContext, HttpApiOptions } from './context.ts';
import { invalid } from './errors.ts';
import { Exchange } from './exchange.ts';
import { keyPathPrefix, serveKeyInPath } from './kv-key.ts';
import { MemberEvents } from './member-events.ts';
import { OpenStreams } from './open-streams.ts';
import { optionDefaults } from './request-options.ts';
import { type Method, type Route, routes } from './routes.ts';

export type HttpApi = {
  /** The listener for `http.createServer`. */
  readonly listener: (request: IncomingMessage, response: ServerResponse) => void;
  /** Ends watches and event streams, and lets every later answer close its connection. */
  endStreams(): void;
};

export function createHttpApi(options: HttpApiOptions): HttpApi {
  const { limits, member, statusOf } = options;
  const api: ApiContext = {
    ...options,
    defaults: optionDefaults(limits),
    admission: new Admission(limits),
    streams: new OpenStreams(limits.heartbeatIntervalMs, () => member.assertLed()),
    clusterView: new ClusterView(member, statusOf, limits.viewIntervalMs),
    memberEvents: new MemberEvents(member),
  };
  const app = express();
  app.disable('x-powered-by');
  app.disable('etag');
  app.enable('case sensitive routing');
  app.enable('strict routing');
  for (const route of routes) {
    app.all(route.path, (request, response) => {
      const exchange = new Exchange(api, request, response, route.path);
      return serve(exchange, route, request.params as Readonly<Record<string, string>>);
    });
  }
  app.use((request, response) => {
    const exchange = new Exchange(api, request, response, unknownRoute);
    exchange.refuse('not_found', `unknown path ${exchange.path}; docs/reference/http-api.md lists the API`);
  });
  const onError: ErrorRequestHandler = (error: unknown, request, response, _next) => {
    const exchange = new Exchange(api, request, response, unknownRoute);
    exchange.fail(isBadPath(error) ? invalid('the path is not valid percent-encoded UTF-8') : error);
  };
  app.use(onError);
  return {
    listener: (request, response) => {
      // As etcd does on every path: balancers ask with it whether a member lives, HAProxy if not told otherwise.
      if (request.method === 'OPTIONS') return new Exchange(api, request, response, unknownRoute).send(200, [], '');
      // Single keys go past express, which makes a request cost almost half as much again: 58 us of CPU, not 40.
      if (request.url!.startsWith(keyPathPrefix)) void serveKeyInPath(new Exchange(api, request, response, keyRoute));
      else
        app(request as Request, response as Response, () =>
          refuseTarget(new Exchange(api, request, response, unknownRoute)),
        );
    },
    endStreams: () => api.streams.close(),
  };
}

const keyRoute = '/v1/kv/:key';
/** One label serves all paths that do not exist, because their number has no bound. */
const unknownRoute = 'unknown';

async function serve(exchange: Exchange, route: Route, parameters: Readonly<Record<string, string>>): Promise<void> {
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
    if (route.access !== 'Probe') exchange.admit();
    await handler(exchange, parameters);
  } catch (error) {
    await exchange.failExplained(error);
  }
}

/**
 * Lets pass who shows what the administrators of this member have, or, where the cluster has users, the token of one with
 * the role root, as gRPC does. @throws RequestError
 */
async function assertAdministrator(exchange: Exchange): Promise<void> {
  const { api, request } = exchange;
  try {
    if (await assertAdmin(api.adminAuth, api.member.auth(), request, api.logger)) exchange.isOfAdministrator();
  } catch (error) {
    const isOfUser = api.member.auth().isEnabled && bearerToken(request.headers.authorization) !== null;
    if (!isOfUser) throw error;
    exchange.assertRoot();
  }
}

/** Whoever may take a snapshot may list keys and leases, too: `quorate follow` does. Tokens of users are known without a look at the file. */
async function recognizeAdministrator(exchange: Exchange): Promise<void> {
  const { api, request } = exchange;
  const { authorization } = request.headers;
  if (authorization === undefined || !api.member.auth().isEnabled || exchange.showsUser) return;
  if (await hasAdminToken(authorization, api.adminAuth.tokenFile, api.logger)) exchange.isOfAdministrator();
}

/**
 * Refuses a target that is a malformed URL, such as `http://[::1`: express finds no path in it, and then asks none of
 * the routes.
 */
function refuseTarget(exchange: Exchange): void {
  exchange.fail(invalid('the request target is not a valid path or URL'));
}

/** Whether express has thrown this because it could not decode a parameter of a path. */
function isBadPath(error: unknown): boolean {
  return error instanceof URIError || (error instanceof Error && 'status' in error && error.status === 400);
}
