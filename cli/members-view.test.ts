import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiStatus } from '../client/api/status.ts';
import { createClient } from '../client/client.ts';
import { deadEndpoint, FakeMember, json } from '../client/testing/fake-member.ts';
import { statusRows, summaryLines, viewMembers } from './members-view.ts';

const status: ApiStatus = {
  name: 'm1',
  incarnation: 'i',
  peer_address: 'p',
  client_url: 'http://m1',
  version: '1.0.0',
  format: 1,
  state: 'Member',
  role: 'Leader',
  term: 3,
  commit: 120,
  applied: 118,
  db_size_bytes: 2048,
  uptime_seconds: 1,
};

test('rows show the lag behind the newest commit, and why a member is unhealthy', () => {
  const behind = { ...status, name: 'm2', role: 'Follower' as const, commit: 100, applied: 100 };
  const { term: _, commit: __, applied: ___, db_size_bytes: ____, role: _____, ...bare } = status;
  const parked: ApiStatus = { ...bare, name: 'm3', state: 'Parked', reason: 'NoData' };
  assert.deepEqual(
    statusRows([
      { endpoint: 'http://a', status, problem: null },
      { endpoint: 'http://b', status: behind, problem: 'no leader' },
      { endpoint: 'http://c', status: parked, problem: 'parked: NoData' },
      { endpoint: 'http://d', status: null, problem: 'connection refused' },
    ]),
    [
      ['m1', 'http://a', 'Leader', 3, 120, 118, 2, '2.0 KiB', 'yes'],
      ['m2', 'http://b', 'Follower', 3, 100, 100, 20, '2.0 KiB', 'no: no leader'],
      ['m3', 'http://c', 'Parked', null, null, null, null, null, 'no: parked: NoData'],
      [null, 'http://d', null, null, null, null, null, null, 'no: connection refused'],
    ],
  );
});

test('a member that does not respond has the name by which the others know it', () => {
  const dead = { id: 2, name: 'm2', peer_address: '', incarnation: '', role: 'Voter', client_url: 'http://b' } as const;
  const rows = statusRows([
    { endpoint: 'http://a', status: { ...status, members: [dead] }, problem: null },
    { endpoint: 'http://b', status: null, problem: 'connection refused' },
  ]);
  assert.equal(rows[1]![0], 'm2');
});

test('queries each discovered member once', async () => {
  const ready = { ready: true, checks: [{ name: 'leader', ok: true }] };
  const notReady = { ready: false, checks: [{ name: 'leader', ok: false, message: 'no leader known' }] };
  await using second = await FakeMember.start((response, asked) =>
    asked.path === '/readyz'
      ? json(503, notReady)(response, asked)
      : json(200, { ...status, name: 'm2', client_url: second.url })(response, asked),
  );
  const unavailable = await deadEndpoint();
  const members = [second.url, unavailable].map((client_url, at) => ({
    id: at + 2,
    name: '',
    peer_address: '',
    incarnation: '',
    role: 'Voter',
    client_url,
  }));
  await using first = await FakeMember.start((response, asked) =>
    asked.path === '/readyz'
      ? json(200, ready)(response, asked)
      : json(200, { ...status, client_url: first.url, members })(response, asked),
  );
  const views = await viewMembers(createClient({ endpoints: [first.url] }));
  assert.deepEqual(
    views.map(({ endpoint, problem }) => [endpoint, problem]),
    [
      [first.url, null],
      [second.url, 'no leader known'],
      [unavailable, 'connection refused'],
    ],
  );
});

test('a member with the readiness checks of etcd is judged like any other', async () => {
  const judge = async (checks: string, more: Partial<ApiStatus> = {}) => {
    await using member = await FakeMember.start((response, asked) =>
      asked.path === '/readyz'
        ? void response.writeHead(503).end(checks)
        : json(200, { ...status, ...more })(response, asked),
    );
    return (await viewMembers(createClient({ endpoints: [member.url] })))[0]!.problem;
  };
  assert.equal(await judge('[+]linearizable_read ok\n[-]non_learner failed: not supported for learner\n'), null);
  assert.equal(await judge('[-]serializable_read failed: the disk hangs\n'), 'the disk hangs');
  assert.match((await judge('[-]data_corruption failed: alarm\n', { corrupt_members: [2] }))!, /different keys/);
});

const listed = (id: number, client_url?: string) => ({
  id,
  name: `m${id}`,
  peer_address: `m${id}:2380`,
  incarnation: `i${id}`,
  role: 'Voter',
  client_url,
});

function startHealthyMember(id: number, members: () => object[] | undefined): Promise<FakeMember> {
  return FakeMember.start((response, asked) => {
    const own = { ...status, name: `m${id}`, member_id: id, client_url: `http://m${id}`, members: members() };
    return json(200, asked.path === '/readyz' ? { ready: true, checks: [] } : own)(response, asked);
  });
}

async function summarize(endpoints: string[], areEndpointsGuessed: boolean) {
  const rows = statusRows(await viewMembers(createClient({ endpoints }), areEndpointsGuessed));
  return rows.map((row) => [row[0], row[1], row.at(-1)]);
}

test('a silent endpoint is dropped only if it is a default, and a membership lacks it', async () => {
  const silent = await deadEndpoint();
  await using alone = await startHealthyMember(1, () => [listed(1, 'http://m1')]);
  await using paired = await startHealthyMember(1, () => [listed(1, 'http://m1'), listed(2, silent)]);
  await using joining = await startHealthyMember(1, () => undefined);
  const summaries = await Promise.all([
    summarize([alone.url, silent], true),
    summarize([alone.url, silent], false),
    summarize([paired.url, silent], true),
    summarize([joining.url, silent], true),
  ]);
  const refused = [silent, 'no: connection refused'];
  assert.deepEqual(
    summaries.map((rows) => rows.slice(1)),
    [[], [[null, ...refused]], [['m2', ...refused]], [[null, ...refused]]],
  );
});

test('a member is unhealthy if no other member knows its client URL', async () => {
  await using third = await startHealthyMember(3, () => [listed(4)]);
  await using second = await startHealthyMember(2, () => [listed(1), listed(3, third.url), listed(4)]);
  await using first = await startHealthyMember(1, () => [listed(1), listed(2, second.url), listed(3), listed(4)]);
  assert.deepEqual(await summarize([first.url], true), [
    ['m1', first.url, 'yes'],
    ['m2', second.url, 'yes'],
    ['m3', third.url, 'yes'],
    ['m4', null, 'no: not connected at its peer address m4:2380, so its client URL is unknown'],
  ]);
});

test('a dead member has one row if its endpoint is given, although no member knows its client URL', async () => {
  const silent = await deadEndpoint();
  await using first = await startHealthyMember(1, () => [listed(1), listed(2)]);
  assert.deepEqual(await summarize([first.url, silent], false), [
    ['m1', first.url, 'yes'],
    [null, silent, 'no: connection refused'],
  ]);
});

test('a silent endpoint hides no member if it is a default, belongs to another member, or is one too few', async () => {
  const silent = await deadEndpoint();
  const namesIn = async (others: object[], areEndpointsGuessed: boolean) => {
    await using first = await startHealthyMember(1, () => [listed(1), ...others]);
    return (await summarize([first.url, silent], areEndpointsGuessed)).map(([name]) => name);
  };
  const names = await Promise.all([
    namesIn([listed(2)], true),
    namesIn([listed(2, silent), listed(3)], false),
    namesIn([listed(2), listed(3)], false),
  ]);
  assert.deepEqual(names, [
    ['m1', 'm2'],
    ['m1', 'm2', 'm3'],
    ['m1', null, 'm2', 'm3'],
  ]);
});

test('a silent default stays if members share a client URL, because it may be one of them', async () => {
  const silent = await deadEndpoint();
  await using first = await startHealthyMember(1, () => [listed(1, 'http://m1'), listed(2, 'http://m1')]);
  assert.deepEqual((await summarize([first.url, silent], true)).slice(1), [[null, silent, 'no: connection refused']]);
});

test('each cluster ID and each version lists its members once, by name', () => {
  const members = [
    { name: 'm3', version: '0.11.0', cluster_id: 'a1' },
    { name: 'm2', version: '0.10.0', cluster_id: 'b2' },
    { name: 'm1', version: '0.11.0', cluster_id: 'a1' },
    { name: 'm1', version: '0.11.0', cluster_id: 'a1' },
    { name: 'm4', version: '0.11.0' },
  ];
  assert.deepEqual(summaryLines(members), [
    'cluster a1: m1, m3',
    'cluster b2: m2',
    'version 0.11.0: m1, m3, m4',
    'version 0.10.0: m2',
  ]);
});

test('a cluster ID that all members share can be omitted', () => {
  const lines = (...ids: string[]) =>
    summaryLines(
      ids.map((id, index) => ({ name: `m${index + 1}`, version: '1.0.0', cluster_id: id })),
      true,
    );
  assert.deepEqual(lines('a1', 'a1'), ['version 1.0.0: m1, m2']);
  assert.deepEqual(lines('a1', 'b2'), ['cluster a1: m1', 'cluster b2: m2', 'version 1.0.0: m1, m2']);
});
