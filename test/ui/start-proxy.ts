import { once } from 'node:events';
import {
  createServer,
  request as forward,
  type IncomingMessage,
  type RequestListener,
  type RequestOptions,
} from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { pipeline } from 'node:stream';
import type { TestContext } from 'node:test';

/** Starts a reverse proxy, and returns its port. `rewrite` returns the parts of a request that the proxy changes. */
export async function startProxy(
  t: TestContext,
  upstreamUrl: string,
  rewrite: (request: IncomingMessage) => RequestOptions,
  tls?: { readonly cert: Buffer; readonly key: Buffer },
): Promise<number> {
  const listener: RequestListener = (request, response) => {
    const { method, url: path, headers } = request;
    const forwarded = forward(upstreamUrl, { method, path, headers, ...rewrite(request) }, (reply) =>
      pipeline(reply, response.writeHead(reply.statusCode!, reply.headers), () => {}),
    );
    request.pipe(forwarded).on('error', () => response.destroy());
  };
  const proxy = (tls === undefined ? createServer(listener) : createTlsServer(tls, listener)).listen(0, '127.0.0.1');
  t.after(() => proxy.close().closeAllConnections());
  await once(proxy, 'listening');
  return (proxy.address() as AddressInfo).port;
}
