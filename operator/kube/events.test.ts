import assert from 'node:assert/strict';
import { afterEach, beforeEach, test } from 'node:test';
import { ManualClock } from '../../test/harness/manual-clock.ts';
import { until } from '../../test/harness/until.ts';
import { HttpKubeApi } from './api.ts';
import { Events } from './events.ts';
import { ScriptedServer, status } from './testing/scripted-server.ts';
import type { EventNote, EventSubject } from './types.ts';

const subject: EventSubject = {
  apiVersion: 'quorate.dev/v1',
  kind: 'RaftCluster',
  metadata: { namespace: 'ns', name: 'db', uid: 'u1' },
};
const path = '/apis/events.k8s.io/v1/namespaces/ns/events';

let server: ScriptedServer;
let clock: ManualClock;
let api: HttpKubeApi;
let events: Events;
let dropped: string[];

beforeEach(async () => {
  server = await ScriptedServer.start();
  clock = new ManualClock(1_000_000);
  api = new HttpKubeApi({ server: server.apiServer, clock, userAgent: 'test' });
  dropped = [];
  let seed = 1;
  events = new Events({
    api,
    clock,
    random: () => {
      seed -= 0.001;
      return seed;
    },
    controller: 'quorate.dev/operator',
    instance: 'operator-0',
    observer: { dropped: (reason, error) => dropped.push(`${reason} ${error?.code ?? 'too many'}`) },
  });
});

afterEach(async () => {
  await api.close();
  await server.kill();
});

function note(message = 'removed member db-3'): EventNote {
  return { type: 'Normal', reason: 'MemberRemoved', action: 'RemoveMember', message };
}

const stored = { metadata: { namespace: 'ns', name: 'x', uid: 'e', resourceVersion: '1' } };

function settled(): Promise<unknown> {
  return until('no request is under way', () => clock.delaysMs.length === 0);
}

test('an event has the reporter, action, subject and reason', async () => {
  events.record(subject, note());
  const request = await server.expect(`POST ${path}`);
  const { metadata, eventTime, ...rest } = request.json as { metadata: { name: string }; eventTime: string };
  assert.match(metadata.name, /^db\.[0-9a-f]{18}$/);
  assert.match(eventTime, /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}Z$/);
  assert.deepEqual(rest, {
    apiVersion: 'events.k8s.io/v1',
    kind: 'Event',
    reportingController: 'quorate.dev/operator',
    reportingInstance: 'operator-0',
    type: 'Normal',
    reason: 'MemberRemoved',
    action: 'RemoveMember',
    note: 'removed member db-3',
    regarding: { apiVersion: 'quorate.dev/v1', kind: 'RaftCluster', namespace: 'ns', name: 'db', uid: 'u1' },
  });
  request.respond(201, stored);
  await events.stop(1000);
});

test('repeated events are aggregated in one object and written at most every 30 s', async () => {
  events.record(subject, note());
  const created = await server.expect(`POST ${path}`);
  const { name } = created.json['metadata'] as { name: string };
  created.respond(201, stored);
  await settled();
  for (let times = 0; times < 50; times += 1) {
    clock.advance(100);
    events.record(subject, note());
  }
  clock.advance(30_000);
  events.record(subject, note());
  const counted = await server.expect(`PATCH ${path}/${name}`);
  assert.equal((counted.json['series'] as { count: number }).count, 52);
  counted.respond(200, stored);
  await settled();
  events.record(subject, note());
  const stopped = events.stop(1000);
  const last = await server.expect(`PATCH ${path}/${name}`);
  assert.equal((last.json['series'] as { count: number }).count, 53);
  last.respond(200, stored);
  await stopped;
  assert.equal(server.log.length, 3);
});

test('a different message or a much later repeat creates a new event', async () => {
  const respond = async () => {
    (await server.expect(`POST ${path}`)).respond(201, stored);
    await settled();
  };
  events.record(subject, note());
  await respond();
  events.record(subject, note('removed member db-4'));
  await respond();
  clock.advance(6 * 60_000);
  events.record(subject, note());
  await respond();
  await events.stop(1000);
});

test('a flooding reason is rate limited without affecting other reasons or subjects', async () => {
  for (let times = 0; times < 100; times += 1) events.record(subject, note(`try ${times}`));
  events.record({ ...subject, metadata: { ...subject.metadata, uid: 'other' } }, note());
  events.record(subject, { ...note(), reason: 'PodEvicted' });
  for (let count = 0; count < 27; count += 1) (await server.expect(`POST ${path}`)).respond(201, stored);
  await events.stop(1000);
  assert.equal(dropped.length, 75);
  assert.equal(server.log.length, 27);
});

test('an event that Kubernetes has expired is created again', async () => {
  events.record(subject, note());
  (await server.expect(`POST ${path}`)).respond(201, stored);
  await settled();
  events.record(subject, note());
  const stopped = events.stop(1000);
  (await server.next()).respond(404, status(404, 'NotFound', 'no', { name: 'x' }));
  (await server.expect(`POST ${path}`)).respond(201, stored);
  await stopped;
  assert.deepEqual(dropped, []);
});

test('a write is retried after a lost response, and an existing event counts as success', async () => {
  events.record(subject, note());
  (await server.expect(`POST ${path}`)).cut();
  await until('it waits', () => clock.delaysMs.some((delayMs) => delayMs <= 500));
  clock.advance(500);
  (await server.expect(`POST ${path}`)).respond(409, status(409, 'AlreadyExists', 'exists'));
  await events.stop(1000);
  assert.deepEqual(dropped, []);
});

test('API errors never propagate to the caller', async () => {
  events.record(subject, note());
  (await server.next()).respond(403, status(403, 'Forbidden', 'namespace is being terminated'));
  await until('it was dropped', () => dropped.length === 1);
  assert.deepEqual(dropped, ['MemberRemoved Forbidden']);
  await events.stop(1000);
});

test('shutdown waits only a bounded time for an unresponsive API server', async () => {
  events.record(subject, note());
  await server.next();
  const stopped = events.stop(1000);
  clock.advance(1000);
  await stopped;
  assert.deepEqual(dropped, ['MemberRemoved Aborted']);
});

test('an overlong message is truncated at a character boundary', async () => {
  events.record(subject, note('ö'.repeat(2000)));
  const request = await server.next();
  const { note: sent } = request.json as { note: string };
  assert.ok(Buffer.byteLength(sent) <= 1024);
  assert.match(sent, /^ö+ …$/);
  request.respond(201, stored);
  await events.stop(1000);
});

test('names sort in the order of the events, also within a millisecond and after a clock step', async () => {
  const names: string[] = [];
  for (const stepMs of [0, 0, 1, 60_000, -5000]) {
    clock.jumpWall(stepMs);
    events.record(subject, note(`event ${names.length}`));
    const request = await server.expect(`POST ${path}`);
    names.push((request.json as typeof stored).metadata.name);
    request.respond(201, stored);
    await settled();
  }
  assert.deepEqual(names.toSorted(), names);
});
