/** Starts a member with authentication enabled, and makes calls as root. */
import { readFile } from 'node:fs/promises';
import type { TestContext } from 'node:test';
import type { TestApiOptions } from '../../http-api/testing/start-test-api.ts';
import { SimpleTokens, type Tokens } from '../../server/auth/user-tokens.ts';
import type { EtcdOptions, EtcdPolicies } from '../context.ts';
import type { Message, Outcome } from './grpc-client.ts';
import { startTestEtcd, type TestEtcd } from './start-test-etcd.ts';

export type TestAuth = TestEtcd & {
  /** Calls an `etcdserverpb.Auth` method as root. */
  asRoot(method: string, requestType: string, request: Message): Promise<Message>;
  /** Calls any `etcdserverpb` method as root, such as `KV/Put`. */
  asRootOf(path: string, requestType: string, request: Message): Promise<Message>;
  as(token: string, path: string, requestType: string, request: Message): Promise<Outcome>;
  tokenOf(name: string, password: string): Promise<string>;
};

export function bearer(token: string): { authorization: string } {
  return { authorization: `Bearer ${token}` };
}

/** @param tokens the token provider for both gRPC and HTTP */
export async function enableAuth(
  t: TestContext,
  tokens: Tokens = new SimpleTokens(),
  options: TestApiOptions = {},
  policies: Partial<EtcdPolicies & Pick<EtcdOptions, 'reconfiguration'>> = {},
): Promise<TestAuth> {
  const etcd = await startTestEtcd(t, policies, { ...options, tokens });
  const { call, client } = etcd;
  const tokenFile = options.adminAuth?.tokenFile;
  const asAdmin = tokenFile ? bearer((await readFile(tokenFile, 'utf8')).trim()) : {};
  for (const [name, request] of [
    ['UserAdd', { name: 'root', password: 'secret' }],
    ['RoleAdd', { name: 'root' }],
    ['UserGrantRole', { user: 'root', role: 'root' }],
    ['AuthEnable', {}],
  ] as const) {
    const type = `etcdserverpb.Auth${name.replace(/^Auth/, '')}`;
    const types = [`${type}Request`, `${type}Response`] as const;
    const { code, message } = await client.outcome(`/etcdserverpb.Auth/${name}`, types, request, asAdmin);
    if (code !== 0) throw new Error(`${code} ${message}`);
  }
  const as: TestAuth['as'] = (token, path, requestType, request) =>
    client.outcome(
      `/etcdserverpb.${path}`,
      [`etcdserverpb.${requestType}`, `etcdserverpb.${requestType.replace(/Request$/, 'Response')}`],
      request,
      { token },
    );
  const tokenOf: TestAuth['tokenOf'] = async (name, password) =>
    (await call('Auth/Authenticate', 'AuthenticateRequest', { name, password }))['token'] as string;
  const root = await tokenOf('root', 'secret');
  const asRootOf: TestAuth['asRootOf'] = async (path, requestType, request) => {
    const { code, message, replies } = await as(root, path, requestType, request);
    if (code !== 0) throw new Error(`${code} ${message}`);
    return replies[0]!;
  };
  return {
    ...etcd,
    as,
    tokenOf,
    asRootOf,
    asRoot: (method, requestType, request) => asRootOf(`Auth/${method}`, requestType, request),
  };
}
