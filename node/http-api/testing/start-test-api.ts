/** Starts the full API on its own port, backed by a `TestMember`, and exposes its state to tests. */

import type { TestContext } from 'node:test';
import type { ApiErrorBody } from '../../../client/api/errors.ts';
import type { Http2Acceptor } from '../../http2/port-sharing.ts';
import { testMover } from '../../http2/testing/test-mover.ts';
import { etcdSnapshotOf } from '../../migration/snapshot-file/to-etcd.ts';
import { SimpleTokens } from '../../server/auth/user-tokens.ts';
import type { Thresholds } from '../../store/engine/thresholds.ts';
import { type Authorize, createHttpApi, type HttpApi } from '../http-api.ts';
import type { HttpApiOptions } from '../server/context.ts';
import { Drain } from '../server/drain.ts';
import { type HttpServer, type ServerTls, startHttpServer } from '../server/http-server.ts';
import { type ApiLimits, fixedApiLimits } from '../server/limits.ts';
import { startTestMember, type TestMember } from './test-member.ts';

export const testApiLimits: ApiLimits = {
  ...fixedApiLimits,
  maxRequestBytes: 1.5 * 2 ** 20,
  maxTxnOperations: 128,
  maxJsonBytes: 2.5 * 2 ** 20,
  requestTimeoutMs: 5000,
};

export type TestApi = {
  readonly member: TestMember;
  readonly url: string;
  readonly port: number;
  readonly api: HttpApi;
  readonly server: HttpServer;
  /** The requests recorded in metrics, as `METHOD route status`. */
  readonly observed: string[];
  readonly logged: { readonly fields: Record<string, unknown>; readonly event: string }[];
  request(path: string, init?: RequestInit): Promise<Response>;
  put(path: string, value: string, headers?: Record<string, string>): Promise<Response>;
  post(path: string, body: unknown, headers?: Record<string, string>): Promise<Response>;
};

export type TestApiOptions = Partial<Omit<HttpApiOptions, 'limits' | 'member'>> & {
  /** Default: a new single-voter member. */
  readonly member?: TestMember;
  readonly limits?: Partial<ApiLimits>;
  readonly store?: Partial<Thresholds>;
  readonly budgetBytes?: number;
  readonly tls?: ServerTls;
  readonly authorize?: Authorize;
  readonly http2?: (member: TestMember) => Http2Acceptor;
  /** Wraps the API to intercept requests. Called after `http2`. */
  readonly before?: (api: HttpApi) => HttpApi;
};

export async function startTestApi(t: TestContext, options: TestApiOptions = {}): Promise<TestApi> {
  const {
    member: given,
    authorize,
    limits,
    store,
    budgetBytes,
    tls = null,
    drain = new Drain(),
    http2,
    before = (one) => one,
    ...rest
  } = options;
  const member = await (given ?? startTestMember(t, { thresholds: store, budgetBytes }));
  const observed: string[] = [];
  const logged: { fields: Record<string, unknown>; event: string }[] = [];
  const api = createHttpApi(
    {
      member,
      metrics: {
        observeRequest: (method, route, status) => void observed.push(`${method} ${route} ${status}`),
        exposition: async () => ({ contentType: 'text/plain; version=0.0.4', text: 'quorate_up 1\n' }),
      },
      adminAuth: { tokenFile: null, certificateNames: null },
      tokens: new SimpleTokens(),
      limits: { ...testApiLimits, ...limits },
      log: (_level, event, fields) => void logged.push({ fields, event }),
      audit: (event, fields) => void logged.push({ fields, event }),
      drain,
      mover: testMover({ cause: () => (drain.isOn ? 'Draining' : null) }),
      disk: () => ({ freeBytes: 3, sizeBytes: 4 }),
      certificates: () => [],
      version: { etcdserver: '3.6.0', etcdcluster: '3.6.0', quorate: '0.1.0' },
      statusOf: () => Promise.reject(new Error('nobody is there')),
      etcdSnapshotOf,
      ...rest,
    },
    authorize,
  );
  const http2Options = http2 ? { http2: http2(member) } : {};
  const server = await startHttpServer({
    api: before(api),
    listen: { host: '127.0.0.1', port: 0 },
    tls,
    admission: member.admission,
    ...http2Options,
  });
  t.after(() => server.close(0));
  const { port } = server.address;
  const url = `${tls === null ? 'http' : 'https'}://127.0.0.1:${port}`;
  const request = (path: string, init?: RequestInit): Promise<Response> => fetch(url + path, init);
  return {
    member,
    url,
    port,
    api,
    server,
    observed,
    logged,
    request,
    put: (path, value, headers = {}) => request(path, { method: 'PUT', body: value, headers }),
    post: (path, body, headers = {}) => request(path, { method: 'POST', body: JSON.stringify(body), headers }),
  };
}

export async function errorOf(response: Response): Promise<ApiErrorBody['error'] & { status: number }> {
  const { error } = (await response.json()) as ApiErrorBody;
  return { status: response.status, ...error };
}
