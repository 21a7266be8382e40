import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { apiHeaders } from '../../../client/api/headers.ts';
import type { ApiFollowed } from '../../../client/api/replication.ts';
import { createTestDirectory } from '../../../test/harness/temporary-directory.ts';
import { encodeReplays } from '../../store/codec/replays-codec.ts';
import { replayOf } from '../../store/testing/replays.ts';
import { errorOf, startTestApi } from '../testing/start-test-api.ts';

const SOURCE = 'e4a5b8fdabe08aa6';

test('a cluster becomes a standby, replays revisions, and becomes independent again', async (t) => {
  const { request, post, put } = await startTestApi(t);
  const begun = await (await post('/v1/follow', { source: SOURCE, revision: 1 })).json();
  assert.deepEqual(begun, { source: SOURCE, revision: 1, compacted_revision: 0, auth_revision: 1 });
  const refused = await errorOf(await put('/v1/kv/a', '1'));
  assert.deepEqual([refused.status, refused.code], [409, 'follower']);

  const replays = [replayOf(SOURCE, 1, 4), replayOf(SOURCE, 4, 7)];
  const replay = (body: Buffer): Promise<Response> =>
    request('/v1/replay', { method: 'POST', body: new Uint8Array(body) });
  assert.deepEqual(await (await replay(encodeReplays(replays))).json(), { revision: 7 });
  assert.equal((await errorOf(await replay(encodeReplays([replayOf(SOURCE, 9, 10)])))).code, 'revision_mismatch');
  for (const body of [Buffer.alloc(0), encodeReplays([]), Buffer.from('{"revision":8}'), Buffer.alloc(50, 0xff)]) {
    assert.equal((await errorOf(await replay(body))).code, 'invalid_request', body.toString());
  }

  assert.equal((await errorOf(await post('/v1/follow', { source: null, revision: 6 }))).code, 'revision_mismatch');
  const alone = { source: null, revision: 7, compacted_revision: 0, auth_revision: 1 };
  assert.deepEqual(await (await post('/v1/follow', { source: null, revision: 7 })).json(), alone);
  assert.deepEqual(await (await request('/v1/follow')).json(), alone);
  assert.equal((await put('/v1/kv/a', '1')).status, 200);
  const again = await (await post('/v1/follow', { source: null, revision: 7 })).json();
  assert.deepEqual(again, { ...alone, revision: 8 });
});

test('a follow request with an invalid source, revision or users is rejected', async (t) => {
  const { post } = await startTestApi(t);
  const follow = { source: SOURCE, revision: 1 };
  for (const body of [
    {},
    { ...follow, source: 'etcd' },
    { ...follow, source: '00000000000000c1' },
    { ...follow, revision: -1 },
    { ...follow, may_lac: true },
    { ...follow, auth: { isEnabled: true } },
  ]) {
    assert.equal((await errorOf(await post('/v1/follow', body))).code, 'invalid_request', JSON.stringify(body));
  }
});

test('the admin token keeps working after users are replicated from the source', async (t) => {
  const directory = createTestDirectory(t);
  const tokenFile = join(directory, 'token');
  writeFileSync(tokenFile, 'right');
  const { request, post, put } = await startTestApi(t, { adminAuth: { tokenFile, certificateNames: null } });
  const headers = { authorization: 'Bearer right' };
  const root = { name: 'root', passwordHash: null, roles: ['root'], changedAt: 1 };
  const auth = {
    isEnabled: true,
    revision: 9,
    tokenKey: '',
    users: [root],
    roles: [{ name: 'root', permissions: [] }],
  };
  assert.equal((await post('/v1/follow', { source: SOURCE, revision: 1, auth }, headers)).status, 200);
  const body = new Uint8Array(encodeReplays([replayOf(SOURCE, 1, 4)]));
  const replayed = await request('/v1/replay', { method: 'POST', body, headers });
  assert.deepEqual(await replayed.json(), { revision: 4 });
  for (const path of ['/v1/leases', '/v1/kv?prefix=&keys_only=true']) {
    assert.equal((await request(path, { headers })).status, 200, path);
    assert.equal((await request(path, { headers: { authorization: 'Bearer wrong' } })).status, 401, path);
  }
  assert.equal((await post('/v1/follow', { source: null, revision: 4 }, headers)).status, 200);
  const limited = await request('/v1/limits?prefix=a', { method: 'PUT', body: '{"keys":1}', headers });
  assert.equal(limited.status, 200, 'limits are set by administrators');
  assert.equal((await put('/v1/kv/a', '1', headers)).status, 401, 'keys are written by users');
});

test('only an administrator sees the keys in the messages of a standby', async (t) => {
  const { request, post } = await startTestApi(t);
  const replicationAt = async (path: string) => ((await (await request(path)).json()) as ApiFollowed).replication!;
  await post('/v1/follow', { source: SOURCE, revision: 1 });
  for (const [problem, shown] of [
    ['key "a\\"b" differs at revision 3', 'key (redacted) differs at revision 3'],
    ['the source wrote key "trunca\\', 'the source wrote key (redacted)'],
    ["no permission on the range from 'a'b' to 'c'", 'no permission on the range from (redacted)'],
    ["user 'bob' lacks read permission on prefix 'a/'", "user 'bob' lacks read permission on prefix (redacted)"],
    ["refused: 'a/' is limited to 5 writes per second", 'refused: (redacted)'],
    ["the source's key count is unknown", "the source's key count is unknown"],
  ]) {
    await post('/v1/replication', { kind: 'Report', problem });
    assert.equal((await replicationAt('/v1/status')).problem, shown);
  }
  await post('/v1/replication', { kind: 'Diverge', epoch: 0, reason: 'key "a" differs' });
  assert.equal((await replicationAt('/v1/status')).reason, 'key (redacted) differs');
  assert.equal((await replicationAt('/v1/follow')).reason, 'key "a" differs');
});

const OWN = '00000000000000c1';

test('a cluster neither follows itself nor accepts a fence that is meant for another cluster', async (t) => {
  const { post, put } = await startTestApi(t);
  const fence = { kind: 'Fence', cluster: OWN, successor: SOURCE, attempt: 1 };
  for (const [body, code] of [
    [{ kind: 'Attach', source: OWN, epoch: 1 }, 'invalid_request'],
    [{ kind: 'Attach', source: `x${SOURCE}`, epoch: 1 }, 'invalid_request'],
    [{ kind: 'Attach', source: `${SOURCE}x`, epoch: 1 }, 'invalid_request'],
    [{ ...fence, successor: OWN }, 'invalid_request'],
    [{ ...fence, cluster: 'f'.repeat(16) }, 'follower'],
  ] as const)
    assert.equal((await errorOf(await post('/v1/replication', body))).code, code, JSON.stringify(body));
  assert.equal((await put('/v1/kv/a', '1')).status, 200);
  assert.equal((await post('/v1/replication', fence)).status, 200);
  assert.equal((await put('/v1/kv/a', '2')).status, 409);
  assert.equal((await post('/v1/replication', { kind: 'Unfence', successor: SOURCE, attempt: 1 })).status, 200);
  assert.equal((await put('/v1/kv/a', '2')).status, 200);
});

test('every kind of change reaches the log with its fields, and a rejection is an error', async (t) => {
  const { post, member } = await startTestApi(t);
  const { mock } = t.mock.method(member, 'propose', async () => ({ kind: 'Failed', code: 'follower', message: 'no' }));
  const permissions = ['Read', 'Write', 'ReadWrite'].map((right) => ({ right, key: 'YQ==', rangeEnd: null }));
  const users = [{ name: 'ann', passwordHash: 'h', roles: ['app'], changedAt: 1 }];
  const auth = { isEnabled: false, revision: 2, tokenKey: '', users, roles: [{ name: 'app', permissions }] };
  for (const change of [
    { kind: 'Heartbeat', epoch: 1 },
    { kind: 'Resume', epoch: 1 },
    { kind: 'TrustProcess', epoch: 1, process: 'p' },
    { kind: 'SetUsers', epoch: 1, previous: 1, auth },
    { kind: 'StageDeletes', epoch: 1, revision: 2, keys: ['YQ=='] },
    { kind: 'Promote', epoch: 1, revision: 2 },
    { kind: 'AllowRecopy' },
    { kind: 'FailOver', source: null, incomplete: true },
  ]) {
    assert.equal((await errorOf(await post('/v1/replication', change))).code, 'follower', change.kind);
    assert.partialDeepStrictEqual(mock.calls.at(-1)?.arguments[0], { kind: 'Replicate', change });
  }
  for (const [fields, mayLack] of [
    [{}, false],
    [{ may_lack: true }, true],
  ] as const) {
    await post('/v1/follow', { source: SOURCE, revision: 1, ...fields });
    assert.deepEqual(mock.calls.at(-1)?.arguments[0], {
      kind: 'Follow',
      source: SOURCE,
      revision: 1,
      mayLack,
      auth: null,
    });
  }
});

test('the history header names the source of a standby, until a failover makes the histories differ', async (t) => {
  for (const [end, source] of [
    [{ kind: 'Promote', epoch: 1, revision: 1 }, ` ${SOURCE}`],
    [{ kind: 'FailOver', source: SOURCE, incomplete: false }, ''],
  ] as const) {
    const { request, post } = await startTestApi(t);
    const header = async () => (await request('/v1/kv?prefix=')).headers.get(apiHeaders.history);
    assert.equal(await header(), `${OWN} ${OWN}`);
    await post('/v1/replication', { kind: 'Attach', source: SOURCE, epoch: 1 });
    await post('/v1/replication', { kind: 'Synced', epoch: 1, revision: 1, age_ms: 0 });
    assert.equal(await header(), `${OWN} ${OWN} ${SOURCE}`);
    assert.equal((await post('/v1/replication', end)).status, 200);
    assert.equal(await header(), `${OWN} ${OWN}${source}`);
  }
});
