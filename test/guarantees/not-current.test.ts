/**
 * Every call of every API, on each kind of cluster that is not current. A call is either refused, or ends as it does on
 * a primary. A new method or route fails here until it is in one of the lists.
 */
import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import { key, place } from '../../node/etcd/testing/every-call.ts';
import type { Message } from '../../node/etcd/testing/grpc-client.ts';
import { startTestCluster } from '../../node/server/testing/test-cluster.ts';
import { changeAuth, proposeAsRoot, rootUser } from '../../node/server/testing/test-users.ts';
import { etcdClusterId } from '../../node/store/cluster/etcd-ids.ts';
import { replacementNote } from '../../node/store/cluster/replication/replaced.ts';
import type { ReplicationChange } from '../../node/store/commands/replication-state.ts';
import { put } from '../../node/store/testing/store-under-test.ts';
import { withDeadline } from '../harness/with-deadline.ts';
import { ACCESS_LEVELS, Caller, type Outcome } from './caller.ts';
import { serveAsEtcd, serveAsNode } from './serve-member.ts';

type Request = readonly [name: string, ask: (caller: Caller) => Promise<Outcome[]>];

const OTHER = '00000000000000c2';

function named(pattern: RegExp): Request[] {
  return [...ACCESS_LEVELS.keys()]
    .filter((name) => pattern.test(name))
    .map((name) => [name, (caller) => caller.ask(name)]);
}

function method(name: string, request: Message): Request {
  return [`${name} ${JSON.stringify(request)}`, (caller) => caller.askMethod(`etcdserverpb.${name}`, request)];
}

function route(call: string, body?: object): Request {
  return [body === undefined ? call : `${call} ${JSON.stringify(body)}`, (caller) => caller.askRoute(call, body)];
}

const WRITES = [
  ...named(/KV\/(Put|DeleteRange|Txn)$|Lease(Grant|Revoke|KeepAlive)$|^v3lockpb|\/(Campaign|Proclaim|Resign)$/),
  ...named(/Auth\/(AuthEnable|(User|Role)(Add|Delete|Change|Grant|Revoke)\w*)$/),
  ...named(/^(PUT|DELETE|POST) \/v1\/(kv|increment|txn|leases|raise-revision)/),
];
const KEY_PATHS = ['/v1/kv/k?', '/v1/kv?prefix=k&', '/v1/history?key=k&', '/v1/history?prefix=k&', '/v1/snapshot?'];
const CURRENT_KEYS = [
  ...named(/KV\/Range|Maintenance\/Snapshot|\/(Leader|Observe)$|^GET \/v1\/(kv|history|snapshot)/),
  ...KEY_PATHS.map((path) => route(`GET ${path}`)),
  method('KV/Txn', { success: [{ request_range: { key } }] }),
  method('KV/Txn', { compare: [{ key, target: 3, value: Buffer.from('old') }] }),
  route('POST /v1/txn', { if: [{ key: 'k', exists: true }] }),
];
const KEYS = [
  ...KEY_PATHS.map((path) => route(`GET ${path}consistency=serializable`)),
  method('KV/Range', { key, serializable: true }),
  method('KV/Range', { key: Buffer.of(0) }),
  method('KV/Txn', { success: [{ request_range: { key, serializable: true } }] }),
];
const CURRENT_STATE = [
  ...named(/Watch\/Watch|AuthDisable|Lease(TimeToLive|Leases)$|^GET \/v1\/(watch|leases|revision)/),
  route('GET /v1/log?from=1000'),
];
const ALWAYS = [
  method('KV/Range', { key, revision: 1 }),
  route('GET /v1/kv?prefix=k&revision=1'),
  route('GET /v1/leases?consistency=serializable'),
  ...named(/Auth\/(AuthStatus|Authenticate|\w+(Get|List))$|^grpc\./),
  ...named(/Maintenance\/(Alarm|Status|Defragment|Hash|HashKV|MoveLeader|Downgrade)$|KV\/Compact/),
  ...named(/\/v1\/(compact|hash|log|limits|bootstrap|join|recover|quorum-elsewhere|top|status|uploads|events)$/),
  ...named(/^GET \/(v1\/follow|livez|metrics|version|ui)/),
  // These come last, because they can cost the member its quorum.
  ...named(/Cluster\/Member(List|Remove|Update|Promote)|\/v1\/cluster|stop-together/),
  ...named(/MemberAdd/),
];
/** These report or change the replication state, or only take time. */
const OTHERS = named(/^POST \/v1\/(follow|replay|replication|profile)$|readyz/);

const INCOMPLETE = /no complete copy of its source/;
const READ_ONLY = /this cluster follows cluster 00000000000000c2/;
const REPLACED = /this cluster was replaced by cluster 00000000000000c2/;

const fence = (cluster: string): ReplicationChange => ({ kind: 'Fence', cluster, successor: OTHER, attempt: 1 });
const STATES: Record<
  string,
  { hasKeys: boolean; changes: (id: string) => ReplicationChange[]; refuses: [RegExp, Request[]][] }
> = {
  'a standby with an incomplete copy': {
    hasKeys: false,
    changes: () => [{ kind: 'Attach', source: OTHER, epoch: 1 }],
    refuses: [
      [READ_ONLY, WRITES],
      [INCOMPLETE, [...CURRENT_KEYS, ...KEYS]],
    ],
  },
  'a standby': {
    hasKeys: true,
    changes: (id) => [fence(id), { kind: 'Resume', epoch: 1 }],
    refuses: [[READ_ONLY, WRITES]],
  },
  'a fenced source': { hasKeys: true, changes: (id) => [fence(id)], refuses: [[READ_ONLY, WRITES]] },
  'a replaced cluster': {
    hasKeys: true,
    changes: (id) => [fence(id), { kind: 'TrustProcess', epoch: 1, process: replacementNote(OTHER, 1) }],
    refuses: [[REPLACED, [...WRITES, ...CURRENT_KEYS, ...CURRENT_STATE]]],
  },
};
const REQUESTS = [...WRITES, ...CURRENT_KEYS, ...KEYS, ...CURRENT_STATE, ...ALWAYS];

async function start(t: TestContext, hasKeys: boolean, changes: (id: string) => ReplicationChange[]) {
  const { member } = (await startTestCluster(t, 1)).machines[0]!;
  if (hasKeys) {
    await proposeAsRoot(member, { kind: 'LeaseGrant', id: 7n, ttlSeconds: 3600 });
    await proposeAsRoot(member, put(place.toString(), 'old', { lease: 7n }));
    await proposeAsRoot(member, put(key.toString(), 'old'));
  }
  await changeAuth(member, ...rootUser('root'));
  for (const change of changes(etcdClusterId(member.position())))
    await proposeAsRoot(member, { kind: 'Replicate', change, wallMs: 0 });
  return member;
}

test('every call is in one of the lists', () => {
  const listed = [...REQUESTS, ...OTHERS].map(([name]) => name).filter((name) => ACCESS_LEVELS.has(name));
  assert.deepEqual(listed.toSorted(), [...ACCESS_LEVELS.keys()].sort());
});

for (const [state, { hasKeys, changes, refuses }] of Object.entries(STATES)) {
  test(`${state} refuses only the calls that it must`, async (t) => {
    const connect = async (made: typeof changes) =>
      Caller.connect(t, (await serveAsNode(t, await start(t, hasKeys, made))).url);
    const [caller, primary] = [await connect(changes), await connect(() => [])];
    const wrong: string[] = [];
    for (const request of REQUESTS) {
      const [name, ask] = request;
      const refusal = refuses.find(([, requests]) => requests.includes(request))?.[0];
      const [outcomes, usual] = await withDeadline(name, Promise.all([ask(caller), refusal ? [] : ask(primary)]));
      for (const [at, { kind, detail }] of outcomes.entries()) {
        const found = [INCOMPLETE, READ_ONLY, REPLACED].find((pattern) => pattern.test(detail));
        if (found !== refusal || (!refusal && kind !== usual[at]!.kind)) wrong.push(`${name}: ${kind}, ${detail}`);
      }
    }
    assert.deepEqual(wrong, []);
  });
}

for (const serve of [serveAsNode, serveAsEtcd]) {
  test(`a replaced cluster fails the probes of load balancers, but not those of liveness (${serve.name})`, async (t) => {
    const { url } = await serve(t, await start(t, true, STATES['a replaced cluster']!.changes));
    const paths = ['/health', '/readyz', '/health?serializable=true', '/livez'];
    const statuses = await Promise.all(paths.map(async (path) => (await fetch(url + path)).status));
    assert.deepEqual(statuses, [503, 503, 200, 200]);
  });
}
