import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ApiCluster, ApiMember } from '../api/membership.ts';
import type { ApiStatus } from '../api/status.ts';
import { createClient } from '../client.ts';
import { FakeMember, failure, json } from '../testing/fake-member.ts';
import { mockTime } from '../testing/mock-time.ts';
import { joinCluster, nextJoinStep } from './join.ts';
import { checkLoss, findLeaderView } from './lost-member.ts';

const newMember: ApiStatus = {
  name: 'm3',
  incarnation: 'new',
  peer_address: 'm3:2380',
  client_url: 'http://m3',
  version: '1.0.0',
  format: 1,
  state: 'Parked',
  reason: 'NoData',
  uptime_seconds: 1,
};

function member(id: number, role: ApiMember['role'] = 'Voter', incarnation = `of ${id}`): ApiMember {
  return { id, name: `m${id}`, peer_address: `m${id}:2380`, incarnation, role };
}

function clusterOf(...members: ApiMember[]): ApiCluster {
  return { cluster_id: 'aaaaaaaaaaaaaaaa', config_index: 12, members };
}

const joined: ApiStatus = { ...newMember, state: 'Member', cluster_id: 'aaaaaaaaaaaaaaaa' };
const asked = { commit: 9, cluster_format: 1 };
const farAhead = { ...asked, commit: 90_000 };

test('an empty member is added, sent its join record, caught up and promoted, in that order', () => {
  assert.deepEqual(nextJoinStep(newMember, clusterOf(member(1)), asked, {}), { kind: 'Add' });
  const cluster = clusterOf(member(1), member(3, 'Learner', 'new'));
  assert.deepEqual(nextJoinStep(newMember, cluster, asked, {}), { kind: 'Tell', id: 3 });
  assert.deepEqual(nextJoinStep({ ...joined, state: 'Joining' }, cluster, asked, {}), { kind: 'CatchUp', id: 3 });
  assert.deepEqual(nextJoinStep({ ...joined, applied: 10 }, cluster, farAhead, {}), { kind: 'CatchUp', id: 3 });
  assert.deepEqual(nextJoinStep({ ...joined, applied: 89_990 }, cluster, farAhead, {}), { kind: 'Promote', id: 3 });
  assert.deepEqual(nextJoinStep({ ...joined, applied: 89_990 }, cluster, farAhead, { asLearner: true }), {
    kind: 'Joined',
    id: 3,
  });
  const promoted = clusterOf(member(1), member(3, 'Voter', 'new'));
  assert.deepEqual(nextJoinStep({ ...joined, applied: 9 }, promoted, asked, {}), { kind: 'Joined', id: 3 });
});

test('a joining member claims an entry that was added by address only', () => {
  const place = { ...member(3, 'Learner', ''), name: '' };
  assert.deepEqual(nextJoinStep(newMember, clusterOf(member(1), place), asked, {}), { kind: 'Add' });
});

test('a name or address held by another data directory is rejected unless replace is set', () => {
  const byName = nextJoinStep(newMember, clusterOf(member(1), member(3)), asked, {});
  assert.ok(byName.kind === 'Refuse');
  assert.match(byName.message, /name 'm3' is in use by member 3.*remove member 3 first, or use --replace 3/);
  const byAddress = nextJoinStep({ ...newMember, name: 'x' }, clusterOf(member(1), member(3)), asked, { replace: 1 });
  assert.ok(byAddress.kind === 'Refuse');
  assert.match(byAddress.message, /address m3:2380 is in use by member 3/);
  assert.deepEqual(nextJoinStep(newMember, clusterOf(member(1), member(3)), asked, { replace: 3 }), {
    kind: 'Remove',
    id: 3,
  });
});

test('replace removes a member with another name and address only if it is lost', () => {
  const decide = (...others: ApiMember[]) =>
    nextJoinStep(newMember, clusterOf(member(1), ...others), asked, { replace: 2 });
  assert.deepEqual(decide(member(2)), { kind: 'RemoveIfLost', member: member(2) });
  assert.deepEqual(decide(member(2), member(3, 'Learner', '')), { kind: 'RemoveIfLost', member: member(2) });
  assert.deepEqual(decide(), { kind: 'Add' });
});

test('members of other clusters, removed members and damaged members cannot join', () => {
  for (const [status, message] of [
    [{ ...joined, cluster_id: 'bbbbbbbbbbbbbbbb' }, /belongs to cluster b+/],
    [joined, /was removed from cluster a+/],
    [{ ...newMember, reason: 'Damaged', message: 'look' }, /parked \(Damaged\): look/],
  ] as [ApiStatus, RegExp][]) {
    const step = nextJoinStep(status, clusterOf(member(1)), asked, {});
    assert.ok(step.kind === 'Refuse');
    assert.match(step.message, message);
  }
});

test("a member that lacks the cluster's data format is refused before any member is added or removed", () => {
  for (const cluster of [clusterOf(member(1)), clusterOf(member(1), member(3))]) {
    const step = nextJoinStep(newMember, cluster, { ...asked, cluster_format: 2 }, { replace: 3 });
    assert.ok(step.kind === 'Refuse');
    assert.match(step.message, /'m3' runs version 1.0.0, which lacks the cluster's data format 2: upgrade it/);
  }
});

test('joinCluster succeeds after a lost add response and a premature promotion', async () => {
  let cluster = clusterOf(member(1));
  let status: ApiStatus = newMember;
  let promotions = 0;
  await using running = await FakeMember.start((response, asked) => {
    if (asked.path === '/v1/status') return json(200, { ...joined, name: 'm1', commit: 9 })(response, asked);
    if (asked.path === '/v1/cluster') return json(200, cluster)(response, asked);
    if (asked.path === '/v1/cluster/members') {
      assert.equal(JSON.parse(asked.body).expected_config_index, cluster.config_index);
      cluster = { ...clusterOf(member(1), member(3, 'Learner', 'new')), config_index: 13 };
      return response.destroy();
    }
    if (promotions++ === 0) return failure(409, 'learner_not_in_sync')(response, asked);
    cluster = { ...clusterOf(member(1), member(3, 'Voter', 'new')), config_index: 14 };
    json(200, { config_index: 14 })(response, asked);
  });
  await using fresh = await FakeMember.start((response, asked) => {
    if (asked.path === '/v1/status') return json(200, status)(response, asked);
    assert.deepEqual(JSON.parse(asked.body), {
      cluster_id: 'aaaaaaaaaaaaaaaa',
      member_id: 3,
      incarnation: 'new',
      peers: [{ id: 1, peer_address: 'm1:2380', incarnation: 'of 1' }],
    });
    status = { ...joined, applied: 9 };
    json(200, { ok: true })(response, asked);
  });
  const steps: string[] = [];
  const id = await joinCluster(createClient({ endpoints: [running.url] }), createClient({ endpoints: [fresh.url] }), {
    onProgress: ({ step }) => steps.push(step),
  });
  assert.equal(id, 3);
  assert.deepEqual(steps, ['Adding', 'Promoting', 'Promoting']);
  assert.equal(fresh.asked.filter(({ path }) => path === '/v1/join').length, 1);
});

test('joinCluster waits for a new member that is stopping', async () => {
  await using fresh = await FakeMember.start(json(200, { ...newMember, reason: 'Stopped' }));
  const ending = new AbortController();
  const waits: string[] = [];
  const joining = joinCluster(createClient({ endpoints: ['http://a'] }), createClient({ endpoints: [fresh.url] }), {
    signal: ending.signal,
    onWait: (message) => {
      waits.push(message);
      ending.abort();
    },
  });
  await assert.rejects(joining, { name: 'AbortError' });
  assert.deepEqual(waits, ["waiting to join: 'm3' is starting or stopping"]);
});

test('joinCluster reports once that it is waiting for an unreachable cluster', async () => {
  await using fresh = await FakeMember.start(json(200, newMember));
  let tries = 0;
  const ending = new AbortController();
  const fetch = async () => {
    if (++tries > 20) ending.abort();
    throw Object.assign(new Error('refused'), { code: 'ECONNREFUSED' });
  };
  const waits: string[] = [];
  const cluster = createClient({ endpoints: ['http://a'], timeoutMs: 100, fetch });
  const joining = joinCluster(cluster, createClient({ endpoints: [fresh.url] }), {
    signal: ending.signal,
    onWait: (message) => void waits.push(message),
  });
  await assert.rejects(joining, { name: 'AbortError' });
  assert.deepEqual(waits, ['waiting to join: no member answered: http://a: connection refused']);
});

test('a member is lost only if the leader has neither a connection nor recent contact', () => {
  const leader = (last_contact_ms: number | null, round_trip_ms: number | null, uptime_seconds = 60): ApiStatus => ({
    ...joined,
    member_id: 1,
    uptime_seconds,
    peers: [{ id: 2, match: 0, state: 'Probe', last_contact_ms, round_trip_ms }],
  });
  for (const [situation, status, waitedMs, kind] of [
    ['long gone', leader(60_000, null), 0, 'Lost'],
    ['never heard', leader(null, null), 0, 'Lost'],
    ['just stopped', leader(3_000, null), 3_000, 'Wait'],
    ['the leader has just started', leader(null, null, 1), 0, 'Wait'],
    ['the leader was just elected', leader(60_000, 1), 0, 'Wait'],
    ['healthy', leader(50, 1), 3_000, 'Refuse'],
    ['it leads', { ...joined, member_id: 2 }, 3_000, 'Refuse'],
    ['no leader responds', null, 3_000, 'Wait'],
    ['no leader ever responds', null, 30_000, 'Refuse'],
  ] as const)
    assert.equal(checkLoss(member(2), status, waitedMs).kind, kind, situation);
});

test('the leader is asked directly if the follower does not forward in time', async (t) => {
  const asked: ApiStatus = { ...joined, role: 'Follower', leader: 1 };
  const leading: ApiStatus = { ...joined, role: 'Leader' };
  const time = mockTime(t);
  await using leader = await FakeMember.start(json(200, leading));
  await using follower = await FakeMember.start(() => time.advance(5_000));
  const cluster = clusterOf({ ...member(1), client_url: leader.url });
  const client = createClient({ endpoints: [follower.url] });
  assert.deepEqual(await findLeaderView(client, cluster, asked, undefined), leading);
});
