import assert from 'node:assert/strict';
import test from 'node:test';
import type { ApiCluster } from '../../../client/api/membership.ts';
import type { ApiStatus } from '../../../client/api/status.ts';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import { testMover } from '../../http2/testing/test-mover.ts';
import { Drain } from '../server/drain.ts';
import { errorOf, startTestApi } from '../testing/start-test-api.ts';
import { WITH_LEARNER } from '../testing/test-member.ts';

const incarnation = 'ab'.repeat(16);
const cluster_id = '00000000000000c2';

test('status returns the local view in every member state', async (t) => {
  const { request, member } = await startTestApi(t);
  member.parked = { reason: 'NoData', message: 'waits to be told' };
  member.failure = new RequestError('parked', 'parked');
  const status = (await (await request('/v1/status')).json()) as { state: string; reason: string };
  assert.deepEqual([status.state, status.reason], ['Parked', 'NoData']);
});

test('status includes the disk space if it is known', async (t) => {
  for (const disk of [{ freeBytes: 3, sizeBytes: 4 }, null]) {
    const { request } = await startTestApi(t, { disk: () => disk });
    const status = (await (await request('/v1/status')).json()) as ApiStatus;
    assert.deepEqual(
      [status.state, status.disk_free_bytes, status.disk_size_bytes],
      ['Member', disk?.freeBytes, disk?.sizeBytes],
    );
  }
});

test("the leader's view lists its peers", async (t) => {
  const { request, member } = await startTestApi(t);
  const peers = [{ id: 2, lastContactMs: 30, roundTripMs: 4 }];
  t.mock.method(member, 'leaderView', async () => ({ memberId: 1, uptimeSeconds: 9, peers }));
  assert.deepEqual(await (await request('/v1/cluster/leader')).json(), {
    member_id: 1,
    uptime_seconds: 9,
    peers: [{ id: 2, last_contact_ms: 30, round_trip_ms: 4 }],
  });
});

test('a report of a quorum elsewhere lets the member move its clients', async (t) => {
  const mover = testMover();
  const { mock } = t.mock.method(mover, 'noteQuorumElsewhere');
  const { post } = await startTestApi(t, { mover });
  assert.equal((await post('/v1/quorum-elsewhere', { for: 1 })).status, 400);
  assert.deepEqual(await (await post('/v1/quorum-elsewhere', {})).json(), { ok: true });
  assert.equal(mock.callCount(), 1);
});

test('stop-together works in every member state and rejects unknown fields', async (t) => {
  const drain = new Drain();
  const { request, member } = await startTestApi(t, { drain });
  member.failure = new RequestError('parked', 'parked');
  const notify = (body: string | null) => request('/v1/stop-together', { method: 'POST', body });
  assert.equal((await errorOf(await notify('{"for":1}'))).code, 'invalid_request');
  assert.equal(drain.isTogether, false);
  assert.deepEqual(await (await notify(null)).json(), { ok: true });
  assert.equal(drain.isTogether, true);
});

test('the membership lists roles and known addresses', async (t) => {
  const { request, member } = await startTestApi(t);
  member.shownMembership = WITH_LEARNER;
  assert.deepEqual(await (await request('/v1/cluster')).json(), {
    cluster_id: '00000000000000c1',
    config_index: 1,
    members: [
      {
        id: 1,
        name: 'm1',
        peer_address: '10.0.0.1:2380',
        incarnation: '1'.repeat(32),
        role: 'Voter',
        client_url: 'http://127.0.0.1:2379',
      },
      { id: 2, name: 'm2', peer_address: '10.0.0.2:2380', incarnation: '2'.repeat(32), role: 'Learner' },
    ],
  });
});

test('during joint consensus, both membership views show the voters of both sets', async (t) => {
  const { request, member } = await startTestApi(t);
  member.shownMembership = { ...WITH_LEARNER, voters: [1], leaving: [2] };
  for (const path of ['/v1/cluster', '/v1/status']) {
    const { members, leaving, entering } = (await (await request(path)).json()) as ApiCluster;
    const roles = members.map(({ role }) => role);
    assert.deepEqual({ roles, leaving, entering }, { roles: ['Voter', 'Voter'], leaving: [2], entering: [1] }, path);
  }
});

test('records are passed to the member unchanged', async (t) => {
  const { post, member } = await startTestApi(t);
  const received: [string, unknown][] = [];
  for (const name of ['bootstrap', 'join', 'recover'] as const) {
    t.mock.method(member, name, async (record: unknown) => {
      received.push([name, record]);
      return record;
    });
  }
  const bootstrapRecord = {
    cluster_id,
    founders: [{ id: 1, name: 'm1', peer_address: 'h:1', incarnation }],
    snapshot_path: '/backup',
    snapshot_sha256: 'ab'.repeat(32),
    restored_at_ms: 5,
  };
  const standbyRecord = { cluster_id, founders: bootstrapRecord.founders, standby: true };
  assert.deepEqual(await (await post('/v1/bootstrap', standbyRecord)).json(), standbyRecord);
  assert.deepEqual(await (await post('/v1/bootstrap', bootstrapRecord)).json(), bootstrapRecord);
  const joining = { cluster_id, member_id: 4, incarnation, peers: [{ id: 1, peer_address: 'h:1', incarnation }] };
  assert.deepEqual(await (await post('/v1/join', joining)).json(), { ok: true });
  assert.deepEqual(await (await post('/v1/recover', { cluster_id, nonce: 'n' })).json(), { ok: true });
  const initial = { clusterId: cluster_id, founders: [{ id: 1, name: 'm1', peerAddress: 'h:1', incarnation }] };
  assert.deepEqual(received, [
    ['bootstrap', { ...initial, snapshotPath: null, isStandby: true }],
    ['bootstrap', { ...initial, snapshotPath: '/backup', snapshotSha256: 'ab'.repeat(32), restoredAtMs: 5 }],
    ['join', { clusterId: cluster_id, memberId: 4, incarnation, peers: [{ id: 1, peerAddress: 'h:1', incarnation }] }],
    ['recover', { clusterId: cluster_id, nonce: 'n' }],
  ]);
});

test('membership changes carry the expected configuration index', async (t) => {
  const { post, request, member } = await startTestApi(t);
  const { mock } = t.mock.method(member, 'changeMembership', async () => ({ id: 3, configIndex: 9 }));
  const learner = { name: 'm3', peer_address: 'h:3', incarnation, expected_config_index: 5 };
  assert.deepEqual(await (await post('/v1/cluster/members?timeout=2', learner)).json(), { id: 3, config_index: 9 });
  assert.deepEqual(await (await post('/v1/cluster/members/3/promote', {})).json(), { config_index: 9 });
  const send = (method: string, path: string, body?: object) =>
    request(path, { method, body: body === undefined ? null : JSON.stringify(body) });
  await send('POST', '/v1/cluster/members/13/promote', { expected_config_index: 4 });
  await send('DELETE', '/v1/cluster/members/3', { expected_config_index: 6 });
  await send('PUT', '/v1/cluster/members', { voters: [1, 3], expected_config_index: 0 });
  const options = { timeoutMs: 5000, mayForward: true };
  assert.equal(mock.callCount(), 5);
  assert.partialDeepStrictEqual(
    mock.calls.map(({ arguments: [change, expectedConfigIndex, options] }) => ({
      change,
      expectedConfigIndex,
      options,
    })),
    [
      {
        change: { kind: 'AddLearner', name: 'm3', peerAddress: 'h:3', incarnation },
        expectedConfigIndex: 5,
        options: { timeoutMs: 2000, mayForward: true },
      },
      { change: { kind: 'Promote', id: 3 }, expectedConfigIndex: null, options },
      { change: { kind: 'Promote', id: 13 }, expectedConfigIndex: 4, options },
      { change: { kind: 'Remove', id: 3 }, expectedConfigIndex: 6, options },
      { change: { kind: 'ReplaceVoters', voters: [1, 3] }, expectedConfigIndex: 0, options },
    ],
  );
});

test('leadership is transferred to the requested member, or to one that the leader chooses', async (t) => {
  const { post, request, member } = await startTestApi(t);
  t.mock.method(member, 'transferLeader', async (to: number | null) => to ?? 2);
  assert.deepEqual(await (await post('/v1/cluster/transfer-leader', { to: 3 })).json(), { leader: 3 });
  assert.deepEqual(await (await request('/v1/cluster/transfer-leader', { method: 'POST' })).json(), { leader: 2 });
});

for (const [what, method, path, body, message] of [
  [
    'a cluster ID of the wrong length',
    'POST',
    '/v1/recover',
    { cluster_id: 'c2', nonce: 'n' },
    /cluster_id: must be 16/,
  ],
  ['a zero cluster ID', 'POST', '/v1/recover', { cluster_id: '0'.repeat(16), nonce: 'n' }, /must not be zero/],
  ['a misspelled field', 'POST', '/v1/cluster/transfer-leader', { too: 1 }, /too/],
  ['a bootstrap without initial members', 'POST', '/v1/bootstrap', { cluster_id, founders: [] }, /^body\.founders/],
  [
    'an invalid incarnation',
    'POST',
    '/v1/cluster/members',
    { name: 'a', peer_address: 'h', incarnation: 'x' },
    /^body\.incarnation: must be 32/,
  ],
  ['a duplicate voter', 'PUT', '/v1/cluster/members', { voters: [1, 1] }, /twice/],
  ['an empty voter set', 'PUT', '/v1/cluster/members', { voters: [] }, /voters/],
  ['an invalid member ID', 'DELETE', '/v1/cluster/members/x', {}, /'x'; it must be a positive integer/],
  ['an array body', 'POST', '/v1/join', [], /^body/],
] as const) {
  test(`${what} is rejected before it reaches the member`, async (t) => {
    const { request, member } = await startTestApi(t);
    const error = await errorOf(await request(path, { method, body: JSON.stringify(body) }));
    assert.deepEqual([error.status, error.code], [400, 'invalid_request']);
    assert.match(error.message, message);
    assert.deepEqual(member.calls, []);
  });
}

test('a value beyond the bounds of its field, or an unknown parameter, never reaches the member', async (t) => {
  const { post, request, member } = await startTestApi(t);
  const founder = { id: 1, name: 'm1', peer_address: 'h:1', incarnation };
  const bootstrap = { cluster_id, founders: [founder] };
  const join = { cluster_id, member_id: 4, incarnation, peers: [{ id: 1, peer_address: 'h:1', incarnation }] };
  const recover = { cluster_id, nonce: 'n' };
  const padded = (hex: string): string[] => [`x${hex}`, `${hex}x`];
  const invalid = {
    bootstrap: [
      ...[
        { id: 0 },
        ...['', 'n'.repeat(254)].map((name) => ({ name })),
        ...['', 'a'.repeat(513)].map((peer_address) => ({ peer_address })),
        ...padded(incarnation).map((incarnation) => ({ incarnation })),
      ].map((change) => ({ ...bootstrap, founders: [{ ...founder, ...change }] })),
      ...padded(cluster_id).map((cluster_id) => ({ ...bootstrap, cluster_id })),
      ...padded('ab'.repeat(32)).map((snapshot_sha256) => ({ ...bootstrap, snapshot_sha256 })),
      ...['', 'p'.repeat(4097)].map((snapshot_path) => ({ ...bootstrap, snapshot_path })),
      { ...bootstrap, founders: Array(16).fill(founder) },
      { ...bootstrap, standby: true, snapshot_path: '/backup' },
    ],
    join: [{ ...join, peers: [] }],
    recover: ['', 'n'.repeat(256)].map((nonce) => ({ cluster_id, nonce })),
    'cluster/members/3/promote': [{ expected_config_index: -1 }],
    ...Object.fromEntries(['0', '03', '3.0', '9'.repeat(16)].map((id) => [`cluster/members/${id}/promote`, [{}]])),
    'bootstrap?force=1': [bootstrap],
    'join?force=1': [join],
    'recover?force=1': [recover],
    'stop-together?force=1': [{}],
    'quorum-elsewhere?force=1': [{}],
  };
  for (const [path, bodies] of Object.entries(invalid))
    for (const body of bodies)
      assert.equal((await post(`/v1/${path}`, body)).status, 400, `${path} ${JSON.stringify(body)}`);
  assert.equal((await request('/v1/status?force=1')).status, 400);
  assert.deepEqual(member.calls, []);

  t.mock.method(member, 'recover', async () => undefined);
  assert.equal((await post('/v1/recover', { ...recover, cluster_id: '00000000000000c0' })).status, 200);
});
