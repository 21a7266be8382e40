/**
 * A fake API server on localhost with the features that `kubectl quorate` uses: objects, logs, port forwarding to local
 * ports, and authorization failures.
 */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { type AddressInfo, connect, type Socket } from 'node:net';
import { WebSocketServer } from 'ws';

export type ObjectJson = {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly [field: string]: unknown;
  };
  readonly [field: string]: unknown;
};

export type FakeCluster = {
  /** Objects by the plural of their kind, as in URLs, such as `pods`. */
  readonly objects: Readonly<Record<string, readonly ObjectJson[]>>;
  /** Log lines by `POD/CONTAINER`, each prefixed with its timestamp. */
  readonly logs: Readonly<Record<string, readonly string[]>>;
  /** Local ports by `POD:PORT`. */
  readonly ports: Readonly<Record<string, number>>;
};

const PORT_FORWARD = /^\/api\/v1\/namespaces\/[^/]+\/pods\/([^/]+)\/portforward$/;
const LOG = /^\/api\/v1\/namespaces\/[^/]+\/pods\/([^/]+)\/log$/;
const OBJECTS = /^\/(?:api|apis\/[^/]+)\/v1(?:\/namespaces\/([^/]+))?\/([a-z]+)(?:\/([^/]+))?$/;

/** The known spec fields. Others are dropped unless the request uses strict validation. */
const FIELDS: ReadonlySet<string> = new Set([
  'authentication',
  'replicas',
  'readReplicas',
  'image',
  'podTemplate',
  'bootstrap',
  'tls',
]);

export class FakeApiServer {
  readonly #server: Server;
  readonly #cluster: FakeCluster;
  readonly #sockets = new Set<Socket>();
  /** Forbidden requests, as `VERB PLURAL`. A subresource is written as `pods/log`. */
  readonly forbidden = new Set<string>();
  /** The number of upcoming requests to reject with 429. */
  busyFor = 0;

  static async start(cluster: FakeCluster): Promise<FakeApiServer> {
    const server = createServer();
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    return new FakeApiServer(server, cluster);
  }

  private constructor(server: Server, cluster: FakeCluster) {
    this.#server = server;
    this.#cluster = cluster;
    server.on('request', (request, response) => this.#respond(request, response));
    const webSockets = new WebSocketServer({ noServer: true, handleProtocols: () => 'v4.channel.k8s.io' });
    server.on('upgrade', (request, socket, head) => {
      const url = new URL(request.url ?? '', 'http://localhost');
      const pod = PORT_FORWARD.exec(url.pathname)?.[1] ?? '';
      if (this.forbidden.has('get pods/portforward')) {
        const body = JSON.stringify(refusal('get', 'pods/portforward', pod));
        socket.end(`HTTP/1.1 403 Forbidden\r\ncontent-length: ${Buffer.byteLength(body)}\r\n\r\n${body}`);
        return;
      }
      webSockets.handleUpgrade(request, socket, head, (webSocket) => {
        const port = Number(url.searchParams.get('ports'));
        const number = Buffer.alloc(2);
        number.writeUInt16LE(port);
        const send = (channel: number, content: Buffer): void =>
          webSocket.send(Buffer.concat([Buffer.of(channel), content]));
        send(0, number);
        send(1, number);
        const target = connect(this.#cluster.ports[`${pod}:${port}`] ?? 1, '127.0.0.1');
        this.#sockets.add(target);
        target.on('data', (chunk) => send(0, chunk as Buffer));
        target.on('error', (error) => {
          send(1, Buffer.from(`error forwarding port ${port}: ${error.message}`));
          webSocket.close();
        });
        target.on('end', () => webSocket.close());
        webSocket.on('message', (message) => target.write((message as Buffer).subarray(1)));
        webSocket.on('close', () => target.destroy());
      });
    });
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  async close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  #respond(request: IncomingMessage, response: ServerResponse): void {
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://localhost');
    const send = (status: number, body: unknown): void =>
      void response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
    if (this.busyFor > 0) {
      this.busyFor--;
      response.setHeader('retry-after', '1');
      return send(429, { kind: 'Status', reason: 'TooManyRequests', message: 'too many requests', code: 429 });
    }
    const logOf = LOG.exec(pathname)?.[1];
    if (logOf !== undefined) {
      if (this.forbidden.has('get pods/log')) return send(403, refusal('get', 'pods/log', logOf));
      const lines = this.#cluster.logs[`${logOf}/${searchParams.get('container')}`] ?? [];
      const tail = Number(searchParams.get('tailLines') ?? lines.length);
      response.end(
        lines
          .slice(lines.length - tail)
          .map((line) => `${line}\n`)
          .join(''),
      );
      return;
    }
    const [, namespace, plural = '', name] = OBJECTS.exec(pathname) ?? [];
    const verb = request.method === 'GET' ? (name === undefined ? 'list' : 'get') : 'patch';
    if (this.forbidden.has(`${verb} ${plural}`)) return send(403, refusal(verb, plural, name ?? ''));
    const known = (this.#cluster.objects[plural] ?? []).filter(
      ({ metadata }) => namespace === undefined || metadata.namespace === namespace,
    );
    if (name === undefined) {
      const selector = (searchParams.get('labelSelector') ?? '').split(',').filter((part) => part !== '');
      const items = known.filter(({ metadata }) =>
        selector.every((part) => metadata.labels?.[part.split('=')[0]!] === part.split('=')[1]),
      );
      return send(200, { metadata: { resourceVersion: '1' }, items });
    }
    const found = known.find(({ metadata }) => metadata.name === name);
    if (found === undefined) return send(404, { kind: 'Status', message: `${name} not found`, details: { name } });
    if (verb === 'get') return send(200, found);
    if (searchParams.get('dryRun') !== 'All') return send(500, { message: 'kubectl quorate changes no object' });
    void read(request).then((body) => {
      const change = JSON.parse(body) as { readonly spec: object };
      const unknown = Object.keys(change.spec).find((field) => !FIELDS.has(field));
      if (unknown !== undefined && searchParams.get('fieldValidation') === 'Strict') {
        const message = `strict decoding error: unknown field "spec.${unknown}"`;
        return send(400, { kind: 'Status', reason: 'BadRequest', message, code: 400 });
      }
      const spec = { ...(found['spec'] as object), ...change.spec };
      const generation = Number(found.metadata['generation']) + 1;
      send(200, { ...found, spec, metadata: { ...found.metadata, generation } });
    });
  }
}

async function read(request: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  for await (const chunk of request) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks).toString('utf8');
}

function refusal(verb: string, plural: string, name: string): object {
  const message = `${plural} "${name}" is forbidden: User "reader" cannot ${verb} resource "${plural}"`;
  return { kind: 'Status', status: 'Failure', reason: 'Forbidden', message, code: 403, details: { name } };
}
