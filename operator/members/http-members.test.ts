import assert from 'node:assert/strict';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { mockTime } from '../../client/testing/mock-time.ts';
import { MemberConnections } from './connections.ts';
import { httpMembers } from './http-members.ts';
import type { Members } from './types.ts';

type Reply = { status: number; body: object };

async function serve(
  t: TestContext,
  respond: (path: string, authorization: string | undefined) => Reply,
): Promise<number> {
  const server: Server = createServer((request, response) => {
    const { status, body } = respond(request.url!, request.headers.authorization);
    response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close());
  return (server.address() as AddressInfo).port;
}

/** Members that listen on local ports, by pod name. */
function membersAt(ports: Readonly<Record<string, number>>) {
  const fetch: typeof globalThis.fetch = (input, init) => {
    const url = new URL(input as string);
    const port = ports[url.hostname.split('.')[0]!];
    return globalThis.fetch(`http://127.0.0.1:${port}${url.pathname}${url.search}`, init);
  };
  return membersWith(fetch);
}

function membersWith(fetch: typeof globalThis.fetch) {
  return httpMembers({
    peerServiceName: 'db-peers',
    namespace: 'ns',
    scheme: 'http',
    token: 'secret',
    prestopKey: 'key',
    fetch,
  });
}

const noLeader = { status: 503, body: { error: { code: 'no_leader', message: 'nobody leads' } } };

test('every call reaches the named member with its arguments and preconditions', async () => {
  const expected = { expected_config_index: 4 };
  const bootstrap = { cluster_id: 'c1', founders: [], snapshot_sha256: 'ab' };
  const join = { cluster_id: 'c1', member_id: 3, incarnation: 'i', peers: [] };
  const recovery = { cluster_id: 'c2', nonce: 'n' };
  const learner = { name: 'db-3', peer_address: 'db-3:2380', incarnation: 'i', ...expected };
  const voters = { voters: [1, 3], ...expected };
  const names = ['db-1', 'db-0'];
  const unfence = { kind: 'Unfence', successor: 'b', attempt: 1 } as const;
  type Call = readonly [(members: Members) => Promise<unknown>, request: string, body?: object];
  const calls: Record<Exclude<keyof Members, 'isOpening' | 'leaveServices' | 'users'>, Call> = {
    status: [(members) => members.status('db-1'), 'GET /v1/status'],
    cluster: [(members) => members.cluster(names), 'GET /v1/cluster'],
    bootstrap: [(members) => members.bootstrap('db-1', bootstrap), 'POST /v1/bootstrap', bootstrap],
    join: [(members) => members.join('db-1', join), 'POST /v1/join', join],
    recover: [(members) => members.recover('db-1', recovery), 'POST /v1/recover', recovery],
    stopTogether: [(members) => members.stopTogether('db-1'), 'POST /v1/stop-together'],
    quorumElsewhere: [(members) => members.quorumElsewhere('db-1'), 'POST /v1/quorum-elsewhere'],
    raiseRevision: [(members) => members.raiseRevision(['db-1'], 9), 'POST /v1/raise-revision', { revision: 9 }],
    changeReplication: [(members) => members.changeReplication(names, unfence), 'POST /v1/replication', unfence],
    addMember: [(members) => members.addMember(names, learner), 'POST /v1/cluster/members', learner],
    promote: [(members) => members.promote(names, 3, expected), 'POST /v1/cluster/members/3/promote', expected],
    remove: [(members) => members.remove(names, 3, expected), 'DELETE /v1/cluster/members/3', expected],
    replaceVoters: [(members) => members.replaceVoters(names, voters), 'PUT /v1/cluster/members', voters],
    transferLeader: [(members) => members.transferLeader(names, 3), 'POST /v1/cluster/transfer-leader', { to: 3 }],
  };
  for (const [call, request, body] of Object.values(calls)) {
    const sent: unknown[] = [];
    await call(
      membersWith(async (input, init) => {
        const { origin, pathname } = new URL(input as string);
        sent.push([
          origin,
          `${init?.method} ${pathname}`,
          init?.body ? await new Response(init.body).json() : undefined,
        ]);
        return Response.json({
          ok: true,
          revision: 1,
          config_index: 1,
          leader: 1,
          cluster_id: 'c',
          incarnation: 'a',
          peers: [],
        });
      }),
    );
    assert.deepEqual(sent, [['http://db-1.db-peers.ns.svc:2379', request, body]]);
  }
});

test('each member is tried only once', async (t) => {
  let calls = 0;
  const port = await serve(t, () => {
    calls++;
    return noLeader;
  });
  await assert.rejects(membersAt({ 'db-0': port, 'db-1': port }).cluster(['db-0', 'db-1']), { code: 'no_leader' });
  assert.equal(calls, 2);
});

test('a failed call moves on to the next member, with the admin token', async (t) => {
  const port = await serve(t, (_path, authorization) =>
    authorization === 'Bearer secret'
      ? { status: 200, body: { id: 4, config_index: 5 } }
      : { status: 401, body: { error: { code: 'unauthenticated', message: 'no token' } } },
  );
  const stopping = await serve(t, () => ({ status: 503, body: { error: { code: 'stopping', message: 'it stops' } } }));
  const members = membersAt({ 'db-0': stopping, 'db-1': port });
  const member = { name: 'db-3', peer_address: 'db-3:2380', incarnation: 'i', expected_config_index: 4 };
  assert.deepEqual(await members.addMember(['db-0', 'db-1'], member), { id: 4, config_index: 5 });
});

test('the health port distinguishes a member that is opening its data from one that is serving or down', async (t) => {
  const reporting = (body: object) =>
    serve(t, (path) => (path === '/readyz' ? { status: 503, body } : { status: 404, body: {} }));
  const members = membersAt({
    'db-0': await reporting({ ready: false, opening: true, checks: [] }),
    'db-1': await reporting({ ready: false, checks: [] }),
    'db-2': 1,
  });
  const names = ['db-0', 'db-1', 'db-2'];
  assert.deepEqual(await Promise.all(names.map((name) => members.isOpening(name))), [true, false, false]);
});

test('a member leaves the Services through its preStop hook, and an unavailable one does not block', async (t) => {
  const asked: string[] = [];
  const port = await serve(t, (path) => {
    asked.push(path);
    return { status: 200, body: {} };
  });
  const members = membersAt({ 'db-0': port, 'db-1': 1 });
  await members.leaveServices('db-0');
  await members.leaveServices('db-1');
  assert.deepEqual(asked, ['/prestop/key']);
});

test('a change whose outcome is unknown is not sent to another member', async (t) => {
  let calls = 0;
  const port = await serve(t, () => {
    calls++;
    return { status: 504, body: { error: { code: 'outcome_unknown', message: 'the leader is gone' } } };
  });
  const members = membersAt({ 'db-0': port, 'db-1': port });
  await assert.rejects(members.promote(['db-0', 'db-1'], 3, { expected_config_index: 4 }), { code: 'outcome_unknown' });
  assert.equal(calls, 1);
});

test('a member is reached at its pod IP, regardless of DNS', async (t) => {
  let host = '';
  const server = createServer((request, response) => {
    host = request.headers.host ?? '';
    response.end('{}');
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close());
  const connections = new MemberConnections(() => '127.0.0.1');
  t.after(() => connections.close());
  const { port } = server.address() as AddressInfo;
  const name = 'db-0.db-peers.ns.svc';
  await connections.fetchFor('ns/db', 'db-0', null)(`http://${name}:${port}/`, {});
  assert.equal(host, `${name}:${port}`);
});

test('lists of users, roles and quotas that keep arriving outlast the deadline', async (t) => {
  const time = mockTime(t);
  const members = membersWith(async (_url, init) => {
    const trickle = async function* (): AsyncGenerator<Uint8Array> {
      for (const byte of Buffer.from('{"header":{},"users":["a"],"roles":["a"],"limits":[]}')) {
        time.advance(700);
        init!.signal!.throwIfAborted();
        yield Uint8Array.of(byte);
      }
    };
    return new Response(ReadableStream.from(trickle()));
  });
  const { users } = await members.users(['db-0']).read('');
  assert.deepEqual([...users], [['a', ['a']]]);
});
