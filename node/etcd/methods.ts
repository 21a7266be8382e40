/** The table of all methods by path. Each service has a file in `services/` and a line here. */
import type { EtcdContext } from './context.ts';
import type { Call } from './grpc/call.ts';
import type { Method, Methods, Send } from './grpc/method.ts';
import { authMethods } from './services/auth/auth.ts';
import { clusterMethods } from './services/cluster.ts';
import { healthMethods } from './services/health.ts';
import { kvMethods } from './services/kv.ts';
import { leaseMethods } from './services/lease.ts';
import { maintenanceMethods } from './services/maintenance/maintenance.ts';
import { electionMethods } from './services/queue/election.ts';
import { lockMethods } from './services/queue/lock.ts';
import { reflectionMethods } from './services/reflection/reflection.ts';
import { watchMethods } from './services/watch/watch.ts';

export function allMethods(etcd: EtcdContext): Methods {
  // The service names for health and reflection. Computed lazily, because the list must include health and reflection
  // themselves.
  const services = (): readonly string[] => servicesOf(methods);
  const methods: Record<string, Method> = {
    ...kvMethods(etcd),
    ...leaseMethods(etcd),
    ...watchMethods(etcd),
    ...clusterMethods(etcd),
    ...authMethods(etcd),
    ...maintenanceMethods(etcd),
    ...lockMethods(etcd),
    ...electionMethods(etcd),
    ...healthMethods(etcd, services),
    ...reflectionMethods(services),
  };
  for (const path of administrative) methods[path] = guarded(methods[path]!, etcd);
  for (const [path, method] of Object.entries(methods)) {
    // Learners serve the whole HTTP API, whose clients log in and manage users through this service.
    if (path.startsWith('/etcdserverpb.Auth/')) continue;
    if (!servedByLearners.has(path)) methods[path] = ofVoters(method, etcd);
  }
  return methods;
}

/**
 * The methods that a learner of `quorate etcd` serves from local state. The `KV` methods and `MemberList` reject
 * linearizable requests themselves.
 */
const servedByLearners: ReadonlySet<string> = new Set([
  ...['Range', 'RangeStream', 'Txn'].map((name) => `/etcdserverpb.KV/${name}`),
  '/etcdserverpb.Cluster/MemberList',
  ...['Status', 'Hash', 'HashKV', 'Snapshot', 'Defragment'].map((name) => `/etcdserverpb.Maintenance/${name}`),
  ...['Check', 'Watch'].map((name) => `/grpc.health.v1.Health/${name}`),
  ...['v1', 'v1alpha'].map((version) => `/grpc.reflection.${version}.ServerReflection/ServerReflectionInfo`),
]);

/** Makes such a learner reject a method. The wrapper allocates no extra promise, because it runs for every write. */
function ofVoters({ kind, run }: Method, etcd: EtcdContext): Method {
  const unlessLearner = (input: never, call: Call, send: Send<Buffer>): Promise<unknown> => {
    try {
      etcd.assertServesAllCalls(call);
    } catch (error) {
      return Promise.reject(error as Error);
    }
    return run(input, call, send);
  };
  return { kind, run: unlessLearner } as Method;
}

/**
 * Methods that require an administrator: the equivalents of the administrative `/v1` routes, and all methods that
 * change permissions.
 */
const administrative: readonly string[] = [
  '/etcdserverpb.KV/Compact',
  ...['MemberAdd', 'MemberRemove', 'MemberUpdate', 'MemberPromote'].map((name) => `/etcdserverpb.Cluster/${name}`),
  ...['Defragment', 'Snapshot', 'MoveLeader', 'Downgrade'].map((name) => `/etcdserverpb.Maintenance/${name}`),
  ...['AuthEnable', 'AuthDisable'].map((name) => `/etcdserverpb.Auth/${name}`),
  ...['Add', 'Get', 'List', 'Delete', 'ChangePassword', 'GrantRole', 'RevokeRole'].map(
    (name) => `/etcdserverpb.Auth/User${name}`,
  ),
  ...['Add', 'Get', 'List', 'Delete', 'GrantPermission', 'RevokePermission'].map(
    (name) => `/etcdserverpb.Auth/Role${name}`,
  ),
];

function guarded({ kind, run }: Method, etcd: EtcdContext): Method {
  const asAdministrator = async (input: never, call: Call, send: Send<Buffer>): Promise<unknown> => {
    await etcd.assertAdministrator(call);
    return run(input, call, (chunk, more) => {
      etcd.memberOf(call).recheck();
      return send(chunk, more);
    });
  };
  return { kind, run: asAdministrator } as Method;
}

function servicesOf(methods: Methods): readonly string[] {
  return [...new Set(Object.keys(methods).map((path) => path.split('/')[1]!))].sort();
}
