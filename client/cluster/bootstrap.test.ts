import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiBootstrap } from '../api/membership.ts';
import type { ApiStatus } from '../api/status.ts';
import { createClient } from '../client.ts';
import { FakeMember, json } from '../testing/fake-member.ts';
import { formCluster, foundingRecord, type InitialMemberView, nextBootstrapStep } from './bootstrap.ts';

function empty(name: string): ApiStatus {
  return {
    name,
    incarnation: `incarnation of ${name}`,
    peer_address: `${name}:2380`,
    client_url: `http://${name}`,
    version: '1.0.0',
    format: 1,
    state: 'Parked',
    reason: 'NoData',
    uptime_seconds: 1,
  };
}

function bootstrapped(name: string, founding: ApiBootstrap): ApiStatus {
  const { reason: _, ...status } = empty(name);
  return { ...status, state: 'Joining', cluster_id: founding.cluster_id, founding };
}

function views(...statuses: (ApiStatus | null)[]): InitialMemberView[] {
  return statuses.map((status, at) => ({ endpoint: `http://m${at + 1}`, name: `m${at + 1}`, status }));
}

test('empty initial members get the same bootstrap record in any listing order', async () => {
  const [a, b, c] = [empty('m1'), empty('m2'), empty('m3')];
  const record = await foundingRecord([a, b, c]);
  assert.deepEqual(await foundingRecord([c, a, b]), record);
  assert.match(record.cluster_id, /^[0-9a-f]{16}$/);
  assert.deepEqual(
    record.founders.map(({ id, name }) => [id, name]),
    [
      [1, 'm1'],
      [2, 'm2'],
      [3, 'm3'],
    ],
  );
  assert.deepEqual(await nextBootstrapStep(views(a, b, c)), {
    kind: 'Send',
    record,
    to: ['http://m1', 'http://m2', 'http://m3'],
  });
  const wiped = await foundingRecord([a, b, { ...c, incarnation: 'another' }]);
  assert.notEqual(wiped.cluster_id, record.cluster_id);
});

test('bootstrap waits for an unavailable initial member even if all others are available', async () => {
  assert.deepEqual(await nextBootstrapStep(views(empty('m1'), empty('m2'), null)), {
    kind: 'Wait',
    message: "waiting for 'm3' at http://m3",
  });
});

test('an interrupted bootstrap resumes with the record that was already accepted', async () => {
  const accepted: ApiBootstrap = {
    cluster_id: 'ffffffffffffffff',
    founders: ['m1', 'm2', 'm3'].map((name, at) => ({
      id: 5 + at,
      name,
      peer_address: `${name}:2380`,
      incarnation: `incarnation of ${name}`,
    })),
  };
  const step = await nextBootstrapStep(views(empty('m1'), bootstrapped('m2', accepted), empty('m3')));
  assert.deepEqual(step, { kind: 'Send', record: accepted, to: ['http://m1', 'http://m3'] });
  const all = views(bootstrapped('m1', accepted), bootstrapped('m2', accepted), bootstrapped('m3', accepted));
  assert.deepEqual(await nextBootstrapStep(all), { kind: 'Formed', clusterId: 'ffffffffffffffff' });
});

test('an initial member whose data was wiped is rejected with instructions for replacing it', async () => {
  const record = await foundingRecord([empty('m1'), empty('m2'), empty('m3')]);
  const withMembers = {
    ...bootstrapped('m1', record),
    members: record.founders.map((initialMember) => ({ ...initialMember, role: 'Voter' as const })),
  };
  const step = await nextBootstrapStep(
    views(withMembers, bootstrapped('m2', record), { ...empty('m3'), incarnation: 'new' }),
  );
  assert.ok(step.kind === 'Refuse');
  assert.match(step.message, /remove 3 first, or start it with --join and --replace 3/);
});

test('bootstrap waits for an initial member that is starting or stopping', async () => {
  for (const reason of ['Starting', 'Stopped'] as const) {
    const step = await nextBootstrapStep(views(empty('m1'), { ...empty('m2'), reason }));
    assert.deepEqual(step, { kind: 'Wait', message: "waiting for 'm2' at http://m2 (it is starting or stopping)" });
  }
});

test('bootstrap is rejected if a member belongs to a cluster but has no bootstrap record', async () => {
  const joined: ApiStatus = { ...empty('m1'), state: 'Member', cluster_id: 'aaaaaaaaaaaaaaaa' };
  const step = await nextBootstrapStep(views(joined, empty('m2')));
  assert.ok(step.kind === 'Refuse');
  assert.match(step.message, /'m2' .* has no data .* start it with --join/);
});

for (const [why, statuses, message] of [
  ['an unexpected name', [empty('m1'), empty('other')], /is member 'other', not 'm2'/],
  [
    'a duplicate data directory',
    [empty('m1'), { ...empty('m2'), incarnation: 'incarnation of m1' }],
    /same incarnation/,
  ],
  ['a duplicate peer address', [empty('m1'), { ...empty('m2'), peer_address: 'm1:2380' }], /same peer address/],
  ['damaged data', [empty('m1'), { ...empty('m2'), reason: 'Damaged', message: 'look' }], /parked \(Damaged\): look/],
  [
    'two clusters',
    [
      { ...empty('m1'), state: 'Member', cluster_id: 'aaaaaaaaaaaaaaaa' },
      { ...empty('m2'), state: 'Member', cluster_id: 'bbbbbbbbbbbbbbbb' },
    ],
    /http:\/\/m1 belongs to cluster a+, http:\/\/m2 to cluster b+/,
  ],
  [
    'different member lists',
    [
      { ...empty('m1'), initial_cluster: ['m1=a', 'm2=b'] },
      { ...empty('m2'), initial_cluster: ['m2=b', 'm3=c'] },
    ],
    /give all members the same --initial-cluster/,
  ],
] as [string, ApiStatus[], RegExp][]) {
  test(`bootstrap is rejected: ${why}`, async () => {
    const step = await nextBootstrapStep(views(...statuses));
    assert.ok(step.kind === 'Refuse');
    assert.match(step.message, message);
  });
}

test('formCluster waits for late initial members and sends all of them the same record', async () => {
  const accepted = new Map<string, ApiBootstrap>();
  const start = (name: string) =>
    FakeMember.start((response, asked) => {
      const record = accepted.get(name);
      if (asked.path === '/v1/status')
        return json(200, record === undefined ? empty(name) : bootstrapped(name, record))(response, asked);
      accepted.set(name, JSON.parse(asked.body));
      json(200, accepted.get(name))(response, asked);
    });
  await using first = await start('m1');
  await using second = await start('m2');
  const client = createClient({ endpoints: [first.url] });
  const id = await formCluster(client, [{ endpoint: first.url, name: 'm1' }, { endpoint: second.url }]);
  assert.equal(id, accepted.get('m1')?.cluster_id);
  assert.deepEqual(accepted.get('m1'), accepted.get('m2'));
});

test('formCluster can be aborted, and sends nothing while a member is unavailable', async () => {
  await using member = await FakeMember.start(json(200, empty('m1')));
  const client = createClient({ endpoints: [member.url] });
  const controller = new AbortController();
  const waits: string[] = [];
  const forming = formCluster(client, [{ endpoint: member.url }, { endpoint: 'http://127.0.0.1:1' }], {
    signal: controller.signal,
    onWait: (message) => {
      waits.push(message);
      controller.abort();
    },
  });
  await assert.rejects(forming, { name: 'AbortError' });
  assert.deepEqual(waits, [
    'waiting for http://127.0.0.1:1 (fetch blocks this port; use another port, or nodeFetch on Node.js)',
  ]);
  assert.ok(member.asked.every(({ path }) => path === '/v1/status'));
});
