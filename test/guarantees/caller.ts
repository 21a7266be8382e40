/** Makes any call of every-call.ts over each protocol that serves it, and classifies the responses alike. */
import type { TestContext } from 'node:test';
import { type ClientTls, tlsFetch } from '../../client/tls.ts';
import { messageToJson } from '../../node/etcd/gateway/json-response.ts';
import { gatewayRoutes } from '../../node/etcd/gateway/routes.ts';
import { Code } from '../../node/etcd/grpc/status.ts';
import { calls, methods, typesOf, verdictOf, verdictOfWatch, type Who } from '../../node/etcd/testing/every-call.ts';
import { frame, GrpcClient, type GrpcStream, type Message } from '../../node/etcd/testing/grpc-client.ts';
import { withDeadline } from '../harness/with-deadline.ts';

/** The access level of every gRPC method and HTTP route. */
export const ACCESS_LEVELS: ReadonlyMap<string, Who> = new Map(
  Object.entries({ ...methods, ...calls }).map(([name, [who]]) => [name, who]),
);

export type Outcome = {
  readonly kind: 'Served' | 'Unauthenticated' | 'Denied' | 'Unavailable' | 'Failed';
  /** The protocol and the error, for failure messages. */
  readonly detail: string;
};

export type Credentials = { readonly token?: string; readonly tls?: ClientTls };

export class Caller {
  readonly #url: string;
  readonly #grpc: GrpcClient;
  readonly #fetch: typeof fetch;
  readonly #headers: Readonly<Record<string, string>>;

  private constructor(url: string, grpc: GrpcClient, { token, tls }: Credentials) {
    this.#url = url;
    this.#grpc = grpc;
    this.#fetch = tls === undefined ? fetch : tlsFetch(tls);
    this.#headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
  }

  static async connect(t: TestContext, url: string, credentials: Credentials = {}): Promise<Caller> {
    return new Caller(url, await GrpcClient.connect(t, url, credentials.tls), credentials);
  }

  /** @param body sent as JSON, unless it is text or bytes */
  http(call: string, body?: object | string, headers: Record<string, string> = {}): Promise<Response> {
    const [method = '', path = ''] = call.split(' ');
    const init: RequestInit = { method, headers: { ...this.#headers, ...headers } };
    if (body instanceof Uint8Array) init.body = new Uint8Array(body);
    else if (body !== undefined) init.body = typeof body === 'string' ? body : JSON.stringify(body);
    return this.#fetch(this.#url + path, init);
  }

  /** Sends a request. Only a watch can send more. */
  open(method: string, request: Message, metadata: Record<string, string> = {}): GrpcStream {
    const types = typesOf(method);
    const response = method.endsWith('/RangeStream') ? 'etcdserverpb.RangeStreamResponse' : `${types}Response`;
    const stream = this.#grpc.open(`/${method}`, [`${types}Request`, response], { ...this.#headers, ...metadata });
    stream.send(request);
    if (method !== 'etcdserverpb.Watch/Watch') stream.end();
    return stream;
  }

  /** Makes a gRPC call that must succeed, and returns its first response. */
  grpc(method: string, request: Message): Promise<Message> {
    return this.open(method, request).next();
  }

  /** Makes a call of the tables, with the request that they have for it. */
  ask(name: string): Promise<Outcome[]> {
    if (name in methods) return this.askMethod(name, methods[name]![1]);
    const [method, route] = name.split(' ');
    const [, path = route, body] = calls[name]!;
    return this.askRoute(`${method} ${path}`, body);
  }

  /** Calls a method over gRPC and through the JSON gateway. */
  askMethod(method: string, request: Message): Promise<Outcome[]> {
    const paths = [...gatewayRoutes].filter(([, route]) => route.method === `/${method}`).map(([path]) => path);
    return Promise.all([this.#askGrpc(method, request), ...paths.map((one) => this.#askGateway(one, method, request))]);
  }

  async askRoute(call: string, body?: object): Promise<Outcome[]> {
    const response = await this.http(call, body);
    if (response.ok) await response.body?.cancel();
    const detail = `HTTP ${response.status} ${response.ok ? '' : await response.text()}`;
    if (detail.includes('"auth_outdated"')) return [{ kind: 'Denied', detail }];
    return [{ kind: response.ok ? 'Served' : (KIND_OF_STATUS[response.status] ?? 'Failed'), detail }];
  }

  async #askGrpc(method: string, request: Message): Promise<Outcome> {
    const stream = this.open(method, request);
    try {
      const reply = await stream.nextOrEnd();
      return reply === null ? outcomeOfError('gRPC', await stream.ended) : outcomeOf('gRPC', reply['cancel_reason']);
    } finally {
      stream.http2.close();
    }
  }

  async #askGateway(path: string, method: string, request: Message): Promise<Outcome> {
    const type = `${typesOf(method)}Request`;
    const response = await this.http(`POST /v3/${path}`, messageToJson(type, [frame(type, request).subarray(5)]));
    if (!response.ok) {
      const body = (await response.json()) as Status & { error?: Status | string };
      return outcomeOfError(path, typeof body.error === 'object' ? body.error : body);
    }
    const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
    const { value = '' } = await reader.read();
    await reader.cancel();
    return outcomeOf(path, /"cancel_reason":"([^"]*)"/.exec(value)?.[1]);
  }
}

type Status = { readonly code: number; readonly message: string };

const KIND_OF_STATUS: Readonly<Record<number, Outcome['kind']>> = {
  401: 'Unauthenticated',
  403: 'Denied',
  429: 'Unavailable',
  503: 'Unavailable',
  504: 'Unavailable',
};
const UNAVAILABLE_CODES: readonly number[] = [Code.Unavailable, Code.DeadlineExceeded, Code.ResourceExhausted];
const KIND_OF_VERDICT = { 'who are you': 'Unauthenticated', denied: 'Denied', 'let in': 'Served' } as const;

function outcomeOf(protocol: string, cancelReason = ''): Outcome {
  return { kind: KIND_OF_VERDICT[verdictOfWatch(cancelReason)], detail: `${protocol} ${cancelReason}` };
}

function outcomeOfError(protocol: string, { code, message }: Status): Outcome {
  const detail = `${protocol} ${code} ${message}`;
  if (message === 'etcdserver: revision of auth store is old') return { kind: 'Denied', detail };
  const verdict = verdictOf(code, message);
  if (verdict !== 'let in') return { kind: KIND_OF_VERDICT[verdict], detail };
  return { kind: UNAVAILABLE_CODES.includes(code) ? 'Unavailable' : 'Failed', detail };
}

/** Describes the calls with another outcome than those expected. */
export async function findOthers(
  expected: readonly Outcome['kind'][],
  asked: Iterable<readonly [name: string, outcomes: Promise<Outcome[]>]>,
): Promise<string[]> {
  const others = [...asked].map(async ([name, outcomes]) =>
    (await withDeadline(name, outcomes))
      .filter(({ kind }) => !expected.includes(kind))
      .map(({ kind, detail }) => `${name}: ${kind}, ${detail}`),
  );
  return (await Promise.all(others)).flat();
}
