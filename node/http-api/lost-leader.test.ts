import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { spinUntil } from '../../test/harness/spin-until.ts';
import { type EventReader, readEvents } from './testing/read-events.ts';
import { errorOf, startTestApi } from './testing/start-test-api.ts';

const limits = { heartbeatIntervalMs: 20 };

/** Returns the next event with this name, skipping heartbeats. */
async function nextOf(events: EventReader, name: string): Promise<unknown> {
  return (await events.find(({ event }) => event === name)).data;
}

test('a watch fails with a retryable error when the member loses its leader', async (t) => {
  const { url, member, request } = await startTestApi(t, { limits });
  const events = await readEvents(t, `${url}/v1/watch?prefix=`);
  member.isLeaderLost = true;
  assert.deepEqual(await nextOf(events, 'failure'), { error: { code: 'no_leader', message: 'no leader for 3 s' } });
  await events.ended;
  assert.equal(member.watchesOpen, 0);
  const refused = await errorOf(await request('/v1/watch?prefix='));
  assert.deepEqual([refused.status, refused.code], [503, 'no_leader']);
});

test('a member without a leader sends heartbeats but no progress events', async (t) => {
  const { url, member, put } = await startTestApi(t, { limits });
  const position = member.position.bind(member);
  member.position = () => ({ ...position(), leader: 0 });
  const events = await readEvents(t, `${url}/v1/watch?key=a`);
  await events.next();
  await put('/v1/kv/b', 'elsewhere');
  const commentCount = events.comments();
  await spinUntil(() => events.comments() >= commentCount + 3);
  await put('/v1/kv/c', 'elsewhere');
  member.position = position;
  assert.deepEqual(await nextOf(events, 'progress'), { revision: 3 });
});

test('losing the leader ends the log stream cleanly and rejects new ones', async (t) => {
  const { request, member } = await startTestApi(t, { limits });
  member.logChunks = [Buffer.from('entries')];
  const response = await request('/v1/log?from=1');
  member.isLeaderLost = true;
  assert.equal(await response.text(), 'entries');
  const refused = await errorOf(await request('/v1/log?from=1'));
  assert.deepEqual([refused.status, refused.code], [503, 'no_leader']);
});

test('a snapshot is linearizable unless serializable is requested', async (t) => {
  const { request, member } = await startTestApi(t);
  member.snapshotChunks = [Buffer.from('all')];
  const asked: string[] = [];
  const { readBarrier, openSnapshot } = member;
  member.readBarrier = async (options) => {
    await setImmediate();
    asked.push('barrier');
    return readBarrier.call(member, options);
  };
  member.openSnapshot = () => {
    asked.push('snapshot');
    return openSnapshot.call(member);
  };
  assert.equal(await (await request('/v1/snapshot')).text(), 'all');
  assert.deepEqual(asked.splice(0), ['barrier', 'snapshot']);
  member.isLeaderLost = true;
  const refused = await errorOf(await request('/v1/snapshot'));
  assert.deepEqual([refused.status, refused.code, asked], [503, 'no_leader', []]);
  assert.equal(await (await request('/v1/snapshot?consistency=serializable')).text(), 'all');
  assert.deepEqual(asked, ['snapshot']);
});

test('the console event stream continues after the leader is lost', async (t) => {
  // Frames of the cluster view would replace the heartbeats that this test counts.
  const { url, member } = await startTestApi(t, { limits: { ...limits, viewIntervalMs: 1_000_000 } });
  const events = await readEvents(t, `${url}/v1/events`);
  member.isLeaderLost = true;
  const commentCount = events.comments();
  await spinUntil(() => events.comments() >= commentCount + 3);
  member.emit({ kind: 'RoleChanged', role: 'Follower', term: 2, leader: 0 });
  await nextOf(events, 'member');
});
