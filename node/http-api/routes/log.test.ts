import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request as httpRequest } from 'node:http';
import test from 'node:test';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import { spinUntil } from '../../../test/harness/spin-until.ts';
import { changeAuth, ENABLE, rootUser } from '../../server/testing/test-users.ts';
import { errorOf, startTestApi } from '../testing/start-test-api.ts';

test('the log stream carries the cluster ID and continues until the server stops', async (t) => {
  const { request, member, api } = await startTestApi(t);
  member.logChunks = Array.from({ length: 40 }, (_, at) => Buffer.alloc(100_000, at));
  const response = await request('/v1/log?from=7');
  assert.equal(response.headers.get('x-quorate-cluster-id'), '00000000000000c1');
  const sent = Buffer.concat(member.logChunks);
  const received: Uint8Array[] = [];
  let receivedBytes = 0;
  for await (const chunk of response.body!) {
    received.push(chunk);
    receivedBytes += chunk.length;
    if (receivedBytes === sent.length) api.endStreams();
  }
  assert.deepEqual(Buffer.concat(received), sent);
  assert.deepEqual(member.calls, [['readLog', 7]]);
});

test('a log reader holds its slot until it disconnects', async (t) => {
  const { request, member, port } = await startTestApi(t, { limits: { maxLogStreams: 1 } });
  member.logChunks = Array<Buffer>(1000).fill(Buffer.alloc(1_000_000));
  const first = httpRequest({ host: '127.0.0.1', port, path: '/v1/log?from=1' }).end();
  await once(first, 'response');
  const refused = await errorOf(await request('/v1/log?from=1'));
  assert.deepEqual([refused.status, refused.code], [429, 'overloaded']);
  first.destroy();
  await spinUntil(async () => (await request('/v1/log?from=1', { method: 'HEAD' })).status === 200);
});

test('the log stream sends no chunk after its reader has lost access', async (t) => {
  const { request, member } = await startTestApi(t);
  const enabled = Promise.withResolvers<void>();
  member.readLog = async () =>
    (async function* () {
      yield Buffer.from('public');
      await enabled.promise;
      yield Buffer.from('secret');
    })();
  const response = await request('/v1/log?from=1');
  await changeAuth(member, ...rootUser('root'), ENABLE);
  enabled.resolve();
  assert.equal(await response.text(), 'public');
  assert.equal((await request('/v1/log?from=1')).status, 401);
});

test('truncated entries are rejected with the first available index, and from is required', async (t) => {
  const { request, member } = await startTestApi(t);
  member.failure = new RequestError('entries_gone', 'gone', { first_index: 90 });
  const { status, code, first_index } = await errorOf(await request('/v1/log?from=5'));
  assert.deepEqual([status, code, first_index], [410, 'entries_gone', 90]);
  for (const query of ['', '?from=0', '?from=x', '?form=1'])
    assert.equal((await request(`/v1/log${query}`)).status, 400, query);
});

test('HEAD returns only the headers, and frees its slot', async (t) => {
  const { request, member } = await startTestApi(t, { limits: { maxLogStreams: 1 } });
  member.logChunks = [];
  for (let times = 0; times < 3; times++)
    assert.equal((await request('/v1/log?from=1', { method: 'HEAD' })).status, 200);
  await spinUntil(() => member.admission.requests.size === 0);
});

test('a member without a leader refuses to stream its log', async (t) => {
  const { request, member } = await startTestApi(t);
  member.isLeaderLost = true;
  assert.equal((await request('/v1/log?from=1')).status, 503);
});

test('a failed read aborts the stream, so that it does not look like a regular end', async (t) => {
  const { request, member } = await startTestApi(t);
  const received = Promise.withResolvers<void>();
  member.readLog = async () =>
    (async function* () {
      yield Buffer.from('first');
      await received.promise;
      throw new Error('the disk is gone');
    })();
  const response = await request('/v1/log?from=1');
  received.resolve();
  await assert.rejects(response.text(), /terminated/);
});
