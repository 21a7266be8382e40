/** Starts the client port on a `TestMember`, and a client for it. */

import type { TestContext } from 'node:test';
import { adminCredentialsOf } from '../../http-api/server/admin-auth.ts';
import { Drain } from '../../http-api/server/drain.ts';
import { startTestApi, type TestApi, type TestApiOptions } from '../../http-api/testing/start-test-api.ts';
import type { TestMember } from '../../http-api/testing/test-member.ts';
import { assertSameOrigin } from '../../http2/same-origin.ts';
import { type Http2Limits, Http2Server, http2Limits } from '../../http2/server.ts';
import { testMover } from '../../http2/testing/test-mover.ts';
import { etcdSnapshotOf } from '../../migration/snapshot-file/to-etcd.ts';
import { SimpleTokens } from '../../server/auth/user-tokens.ts';
import { EtcdContext, type EtcdLimits, type EtcdOptions, type EtcdPolicies, fixedLimits } from '../context.ts';
import { createEtcdApi, type EtcdApi } from '../etcd-api.ts';
import { GrpcClient, type Message } from './grpc-client.ts';

export const testLimits: EtcdLimits = {
  ...fixedLimits,
  maxRequestBytes: 1.5 * 1024 * 1024,
  maxTxnOperations: 128,
  requestTimeoutMs: 5000,
  electionTimeoutMs: 1000,
  watchProgressIntervalMs: 5000,
};

const NO_ADMINS = { tokenFile: null, certificateNames: null };

export const testPolicies: EtcdPolicies = { anonymousStatus: true, bcryptCost: 4, grpcGateway: true };

export type TestEtcd = TestApi &
  Pick<EtcdApi, 'lockCalls' | 'lists'> & {
    readonly client: GrpcClient;
    /** The internal errors that the etcd API has logged. */
    readonly faults: { readonly fields: object; readonly event: string }[];
    /** The calls that have ended, as `path code`. */
    readonly calls: string[];
    /** Makes a unary `etcdserverpb` call, such as `call('KV/Put', 'PutRequest', { key })`. */
    call(path: string, requestType: string, request: Message): Promise<Message>;
  };

export async function startTestEtcd(
  t: TestContext,
  limits: Partial<EtcdLimits & EtcdPolicies & Http2Limits & Pick<EtcdOptions, 'reconfiguration' | 'started'>> = {},
  options: TestApiOptions = {},
  meter?: EtcdOptions['meter'],
): Promise<TestEtcd> {
  const faults: { fields: object; event: string }[] = [];
  const calls: string[] = [];
  const drain = options.drain ?? new Drain();
  const mover = options.mover ?? testMover();
  let etcd: EtcdApi | undefined;
  const api = await startTestApi(t, {
    ...options,
    drain,
    mover,
    http2: (member) => {
      etcd = createEtcdApi(
        {
          member,
          mover,
          faults: () => drain.faults(member.faults()),
          limits: { ...testLimits, ...limits },
          policies: { ...testPolicies, ...limits },
          ...(limits.reconfiguration && { reconfiguration: limits.reconfiguration }),
          started: limits.started,
          version: '3.7.4',
          peerScheme: 'http',
          etcdSnapshotOf,
          adminCredentialsOf: (request) => adminCredentialsOf(options.adminAuth ?? NO_ADMINS, request, () => {}),
          tokens: options.tokens ?? new SimpleTokens(),
          log: (_level, event, fields) => void faults.push({ fields, event }),
          observe: (path, code) => void calls.push(`${path} ${code}`),
          meter,
        },
        assertSameOrigin,
      );
      return new Http2Server({
        service: etcd.grpc,
        admission: member.admission,
        mover,
        limits: { ...http2Limits, ...limits },
      });
    },
    before: (http) => ({
      listener: (request, response) => {
        if (!etcd!.gateway.serve(request, response)) http.listener(request, response);
      },
      endStreams: () => {
        http.endStreams();
        etcd!.gateway.endStreams();
      },
    }),
  });
  const client = await GrpcClient.connect(t, api.url, { rejectUnauthorized: false });
  return {
    ...api,
    lockCalls: etcd!.lockCalls,
    lists: etcd!.lists,
    client,
    faults,
    calls,
    call: (path, requestType, request) =>
      client.call(
        `/etcdserverpb.${path}`,
        [`etcdserverpb.${requestType}`, `etcdserverpb.${requestType.replace(/Request$/, 'Response')}`],
        request,
      ),
  };
}

/** A context for tests of the method table. */
export function contextOf(member: TestMember, mover = testMover()): EtcdContext {
  return new EtcdContext({
    member,
    mover,
    faults: () => member.faults(),
    limits: testLimits,
    policies: testPolicies,
    version: '',
    peerScheme: 'http',
    etcdSnapshotOf,
    adminCredentialsOf: async () => ({ hasToken: false, check: () => false }),
    tokens: new SimpleTokens(),
    log: () => {},
  });
}
