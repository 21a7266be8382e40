import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import test from 'node:test';
import type { ApiClusterView, ApiStatus } from '../../../client/api/status.ts';
import { spinUntil } from '../../../test/harness/spin-until.ts';
import { changeAuth, ENABLE, rootUser } from '../../server/testing/test-users.ts';
import { statusOverHttp } from '../server/status-over-http.ts';
import { type Frame, readEvents } from '../testing/read-events.ts';
import { startTestApi } from '../testing/start-test-api.ts';
import type { TestMember } from '../testing/test-member.ts';
import { WITH_LEARNER } from '../testing/test-member.ts';

/** The API has its own listener, which records recent events. */
const listenersAtRest = 1;

/** Adds other members to the membership, with their client URLs. */
function introduce(member: TestMember, clientUrls: Readonly<Record<number, string | undefined>>): void {
  const members = Object.keys(clientUrls).map((id) => ({
    id: Number(id),
    name: `m${id}`,
    peerAddress: `10.0.0.${id}:2380`,
    incarnation: id.repeat(32),
  }));
  member.shownMembership = { ...WITH_LEARNER, members, voters: members.map(({ id }) => id) };
  member.clientUrls = clientUrls;
}

const membersOf = (frame: Frame) => (frame.data as ApiClusterView).members;

test('the cluster view includes every member, even an unreachable one', async (t) => {
  const other = await startTestApi(t);
  other.member.statusChange = { name: 'm2', memberId: 2, role: 'Follower' };
  const { url, member } = await startTestApi(t, {
    limits: { viewIntervalMs: 10 },
    statusOf: (clientUrl) => statusOverHttp(() => null)(clientUrl, 60_000),
  });
  const gone = 'http://127.0.0.1:1';
  introduce(member, { 1: undefined, 2: other.url, 3: gone, 4: undefined });
  const events = await readEvents(t, `${url}/v1/events`);
  const first = membersOf(await events.next());
  assert.deepEqual(
    first.map(({ id, is_self, status }) => [id, is_self, status?.name]),
    [
      [1, true, 'm1'],
      [2, false, undefined],
      [3, false, undefined],
      [4, false, undefined],
    ],
  );
  const isComplete = ([, second, third]: typeof first) => second?.status !== undefined && third?.error !== undefined;
  const members = membersOf(await events.find((frame) => isComplete(membersOf(frame))));
  assert.deepEqual(
    [members[1]?.status?.name, members[1]?.status?.role, members[1]?.error],
    ['m2', 'Follower', undefined],
  );
  assert.deepEqual([members[2]?.status, members[2]?.client_url], [undefined, gone]);
  assert.match(members[2]?.error ?? '', /ECONNREFUSED/);
  assert.equal(members[3]?.error, 'not connected yet');
});

test('the cluster view marks a member that denies access to its status', async (t) => {
  const denying = createServer((_, response) => response.writeHead(401, { connection: 'close' }).end());
  await once(denying.listen(0, '127.0.0.1'), 'listening');
  t.after(() => denying.close());
  const { url, member } = await startTestApi(t, {
    limits: { viewIntervalMs: 10 },
    statusOf: (clientUrl) => statusOverHttp(() => null)(clientUrl, 60_000),
  });
  introduce(member, { 1: undefined, 2: `http://127.0.0.1:${(denying.address() as AddressInfo).port}` });
  const events = await readEvents(t, `${url}/v1/events`);
  const members = membersOf(await events.find((frame) => membersOf(frame)[1]?.error !== undefined));
  assert.equal(members[1]?.is_denied, true);
});

test('member events are sent immediately', async (t) => {
  const { url, member } = await startTestApi(t, { limits: { viewIntervalMs: 1_000_000 } });
  const events = await readEvents(t, `${url}/v1/events`);
  assert.equal((await events.next()).event, 'cluster');
  member.emit({ kind: 'ElectionStarted', term: 4, reason: 'the leader is silent' });
  member.emit({ kind: 'RoleChanged', role: 'Leader', term: 4, leader: 1 });
  member.emit({ kind: 'StateChanged', state: 'Parked', reason: 'Removed' });
  const reported = [await events.next(), await events.next(), await events.next()].map(({ event, data }) => {
    const { time_ms, ...rest } = data as { time_ms: number };
    assert.ok(Math.abs(time_ms - Date.now()) < 60_000);
    return [event, rest];
  });
  assert.deepEqual(reported, [
    ['member', { kind: 'ElectionStarted', term: 4, reason: 'the leader is silent' }],
    ['member', { kind: 'RoleChanged', role: 'Leader', term: 4, leader: 1 }],
    ['member', { kind: 'StateChanged', state: 'Parked', reason: 'Removed' }],
  ]);
  events.close();
  await spinUntil(() => member.listenerCount <= listenersAtRest);
});

test('a new viewer receives earlier events', async (t) => {
  const { url, member } = await startTestApi(t, { limits: { viewIntervalMs: 1_000_000 } });
  for (let term = 1; term <= 101; term++)
    member.emit({ kind: 'ElectionStarted', term, reason: 'the leader is silent' });
  const events = await readEvents(t, `${url}/v1/events`);
  const terms: unknown[] = [];
  for (let frame = await events.next(); frame.event === 'member'; frame = await events.next()) {
    terms.push((frame.data as { term: number }).term);
  }
  assert.deepEqual(
    terms,
    Array.from({ length: 100 }, (_, at) => at + 2),
  );
});

test('other members are polled only while there is a viewer', async (t) => {
  t.mock.timers.enable({ apis: ['setInterval'] });
  let asked = 0;
  const statusOf = async () => {
    asked += 1;
    return {} as ApiStatus;
  };
  const viewIntervalMs = 250;
  const { url, member } = await startTestApi(t, { limits: { viewIntervalMs }, statusOf });
  introduce(member, { 1: undefined, 2: 'http://127.0.0.1:1' });
  assert.equal(asked, 0);
  const viewers = [await readEvents(t, `${url}/v1/events`), await readEvents(t, `${url}/v1/events`)];
  for (const viewer of viewers) {
    await spinUntil(
      async () => membersOf(await viewer.next())[1]?.status !== undefined,
      () => t.mock.timers.tick(viewIntervalMs),
    );
  }
  for (const viewer of viewers) viewer.close();
  await spinUntil(() => member.listenerCount <= listenersAtRest);
  const before = asked;
  t.mock.timers.tick(20 * viewIntervalMs);
  assert.equal(asked, before);
});

test('a stream that requires a user ends when its reader has none', async (t) => {
  const { request, member } = await startTestApi(t, {
    authorize: (exchange) => exchange.member.require('describeCluster'),
  });
  const response = await request('/v1/events');
  await changeAuth(member, ...rootUser('root'), ENABLE);
  member.emit({ kind: 'ElectionStarted', term: 4, reason: 'a later event' });
  const text = await response.text();
  assert.match(text, /event: failure\n.*unauthenticated/);
  assert.doesNotMatch(text, /a later event/);
});
