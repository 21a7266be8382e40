/** Every route and RPC, each with its inputs and a function that sends one. */
import { once } from 'node:events';
import { request } from 'node:http';
import { connect } from 'node:http2';
import { WebSocket } from 'ws';
import { gatewayRoutes } from '../../../node/etcd/gateway/routes.ts';
import { routes } from '../../../node/http-api/routes.ts';
import { rpcs } from '../../soak/requests/rpcs.ts';
import { gatewayInputs, grpcInputs, httpInputs, type Inputs } from './inputs.ts';

type Headers = Readonly<Record<string, string>>;

export type Target = {
  readonly name: string;
  readonly inputs: Inputs;
  /** Resolves once the response begins. */
  send(body: string | Buffer): Promise<unknown>;
};

/** A stream may have nothing to send, and a lock waits for the holder from the previous input. */
function deadlineOf(rpc: string): Headers {
  return rpcs.get(rpc)!.responseStream || /\/(?:Lock|Campaign)$/.test(rpc) ? { 'grpc-timeout': '300m' } : {};
}

export function* listTargets(url: string, token: string | null): Generator<Target> {
  const bearer: Headers = token === null ? {} : { authorization: `Bearer ${token}` };
  for (const { path, methods } of [...routes, { path: '/v1/kv/:key', methods: { GET: 1, PUT: 1, DELETE: 1 } }]) {
    const address = url + path.replace(/:\w+/, '7') + (path === '/v1/profile' ? '?seconds=1' : '');
    for (const method of Object.keys(methods))
      yield {
        name: `${method} ${path}`,
        inputs: httpInputs(path),
        send: (body) => sendHttp(method, address, bearer, body),
      };
  }
  for (const [path, { method }] of gatewayRoutes) {
    const { resolvedRequestType: type, responseStream } = rpcs.get(method)!;
    const [address, headers] = [`${url}/v3/${path}`, { ...bearer, ...deadlineOf(method) }];
    yield {
      name: `POST /v3/${path}`,
      inputs: gatewayInputs(type!),
      send: (body) => sendHttp('POST', address, headers, body),
    };
    if (responseStream)
      yield {
        name: `WebSocket /v3/${path}`,
        inputs: gatewayInputs(type!),
        send: (body) => sendWebSocket(address, headers, body),
      };
  }
  for (const [path, { resolvedRequestType: type }] of rpcs) {
    const headers = { ':path': path, ...(token !== null && { token }), ...deadlineOf(path) };
    yield { name: path, inputs: grpcInputs(type!), send: (body) => sendGrpc(url, headers, Buffer.from(body)) };
  }
}

/** With `Expect`, a refusal that closes the connection cannot race with the upload. */
async function sendHttp(method: string, url: string, headers: Headers, body: string | Buffer): Promise<void> {
  const framing = { 'content-length': Buffer.byteLength(body), expect: '100-continue' };
  const sent = request(url, { method, agent: false, headers: { ...headers, ...framing } });
  sent.on('continue', () => sent.end(body)).on('error', () => {});
  await once(sent, 'response').finally(() => sent.destroy());
}

async function sendWebSocket(url: string, headers: Headers, body: string | Buffer): Promise<void> {
  const socket = new WebSocket(url, { headers });
  await new Promise((resolve, reject) => {
    socket.on('open', () => socket.send(body));
    socket.on('message', resolve).on('unexpected-response', resolve);
    socket.on('error', reject).on('close', (code) => reject(new Error(`closed with ${code}, without a message`)));
  }).finally(() => socket.terminate());
}

async function sendGrpc(url: string, headers: Headers, message: Buffer): Promise<void> {
  const session = connect(url).on('error', () => {});
  const stream = session.request({ ':method': 'POST', 'content-type': 'application/grpc', te: 'trailers', ...headers });
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(message.length, 1);
  stream.end(Buffer.concat([prefix, message]));
  await new Promise((resolve, reject) => {
    stream.on('response', (head) => head['grpc-status'] !== undefined && resolve(head));
    stream.on('data', resolve).on('trailers', resolve);
    stream.on('error', reject).on('close', () => reject(new Error('closed without a status')));
  }).finally(() => session.destroy());
}
