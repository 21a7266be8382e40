import assert from 'node:assert/strict';
import { request as httpRequest } from 'node:http';
import test from 'node:test';
import type { ApiDeleteResponse, ApiPutResponse } from '../../../client/api/keys.ts';
import { spinUntil } from '../../../test/harness/spin-until.ts';
import type { WriteOptions } from '../../server/api/types.ts';
import { errorOf, startTestApi } from '../testing/start-test-api.ts';

/** Sends the path verbatim. fetch would collapse `..` and reject unusual characters. */
function rawGet(port: number, path: string): Promise<{ status: number; body: Buffer }> {
  return new Promise((resolve, reject) => {
    httpRequest({ host: '127.0.0.1', port, path }, (response) => {
      const chunks: Buffer[] = [];
      response.on('data', (chunk: Buffer) => chunks.push(chunk));
      response.on('end', () => resolve({ status: response.statusCode!, body: Buffer.concat(chunks) }));
    })
      .once('error', reject)
      .end();
  });
}

test('a get returns the stored bytes, with revisions in headers', async (t) => {
  const { request } = await startTestApi(t);
  const value = Buffer.from([0, 255, 10, 13, 1]);
  const put = await request('/v1/kv/a', { method: 'PUT', body: value });
  assert.equal(put.status, 200);
  assert.deepEqual(await put.json(), { revision: 2 });
  assert.equal(put.headers.get('etag'), '"2"');

  const got = await request('/v1/kv/a');
  assert.deepEqual(Buffer.from(await got.arrayBuffer()), value);
  assert.equal(got.headers.get('etag'), '"2"');
  assert.equal(got.headers.get('content-type'), 'application/octet-stream');
  assert.equal(got.headers.get('x-content-type-options'), 'nosniff');
  assert.equal(got.headers.get('x-quorate-revision'), '2');
  assert.equal(got.headers.get('x-quorate-create-revision'), '2');
  assert.equal(got.headers.get('x-quorate-version'), '1');
  assert.equal(got.headers.get('x-quorate-lease'), null);
  assert.equal(got.headers.get('x-powered-by'), null);
});

test('values of any size round-trip, as does ASCII and non-ASCII JSON', async (t) => {
  const { request } = await startTestApi(t);
  for (const sizeBytes of [1, 256, 8191, 8192, 8193, 100_000]) {
    const value = Buffer.from(Array.from({ length: sizeBytes }, (_, at) => at % 256));
    await request('/v1/kv/a', { method: 'PUT', body: value });
    assert.deepEqual(Buffer.from(await (await request('/v1/kv/a')).arrayBuffer()), value, `${sizeBytes} bytes`);
  }
  for (const text of ['plain', 'ünï', 'ÿ', '漢字 🙂']) {
    await request('/v1/kv/b', { method: 'PUT', body: text });
    const page = (await (await request('/v1/kv?prefix=b')).json()) as { items: { value: string }[] };
    assert.deepEqual(
      page.items.map(({ value }) => value),
      [text],
    );
  }
});

test('a queued put is abandoned when its client disconnects', async (t) => {
  const { member, put, port } = await startTestApi(t);
  const held = Promise.withResolvers<void>();
  member.gate = held.promise;
  const client = httpRequest({ host: '127.0.0.1', port, path: '/v1/kv/a', method: 'PUT' });
  client.on('error', () => undefined).end('1');
  await spinUntil(() => member.calls.length > 0);
  const { options } = member.calls[0]![1] as { options: WriteOptions };
  assert.equal(options.isWanted?.(), true);
  client.destroy();
  await spinUntil(() => !options.isWanted?.());
  held.resolve();
  assert.equal((await put('/v1/kv/a', '2')).status, 200);
});

test('an empty value can be stored', async (t) => {
  const { request, put } = await startTestApi(t);
  await put('/v1/kv/a', '');
  const got = await request('/v1/kv/a');
  assert.equal(got.status, 200);
  assert.equal(got.headers.get('content-length'), '0');
});

test('a key can contain slashes, escapes, any bytes and, in the query, dot segments', async (t) => {
  const { request, put, port } = await startTestApi(t);
  const keys = ['a/b/c', 'a%2Fb%2Fc', '%FF%00', 'sp%20ace', 'a+b', '%25', 'caf%C3%A9', '//', '%2e%2e%2fx'];
  for (const [at, key] of keys.entries()) assert.equal((await put(`/v1/kv/${key}`, String(at))).status, 200, key);
  assert.equal((await rawGet(port, '/v1/kv/a/b/c')).body.toString(), '1', 'an escaped slash is a slash');
  for (const [at, key] of keys.entries()) {
    if (at > 1) assert.equal((await rawGet(port, `/v1/kv/${key}`)).body.toString(), String(at), key);
  }
  const listed = (await (await request('/v1/kv')).json()) as { items: { key?: string; key_base64?: string }[] };
  assert.ok(listed.items.some((item) => item.key_base64 === '/wA='));
  assert.ok(listed.items.some((item) => item.key === 'a+b'));

  assert.equal((await put('/v1/kv?key=..', 'dots')).status, 200);
  assert.equal(await (await request('/v1/kv?key_base64=Li4%3D')).text(), 'dots');
  assert.equal((await rawGet(port, '/v1/kv/..')).body.toString(), 'dots');
  const removed = await request('/v1/kv?key=..', { method: 'DELETE' });
  assert.equal(((await removed.json()) as ApiDeleteResponse).deleted, 1);
});

test('an empty key and an invalid escape are rejected', async (t) => {
  const { request, put } = await startTestApi(t);
  assert.equal((await errorOf(await request('/v1/kv/'))).code, 'invalid_request');
  assert.equal((await errorOf(await put('/v1/kv/', 'v'))).status, 400);
  assert.equal((await errorOf(await put('/v1/kv?key=', 'v'))).status, 400);
  assert.match((await errorOf(await request('/v1/kv/%zz'))).message, /%25/);
  assert.match((await errorOf(await put('/v1/kv', 'v'))).message, /the key is missing/);
});

test('a missing key returns 404 in the standard error format, with the store’s revision', async (t) => {
  const { request } = await startTestApi(t);
  const response = await request('/v1/kv/none');
  assert.equal(response.headers.get('content-type'), 'application/json');
  assert.deepEqual(await errorOf(response), {
    status: 404,
    code: 'key_not_found',
    message: 'the key does not exist',
    revision: 1,
  });
});

test('HEAD returns the headers of a value without the body', async (t) => {
  const { request, put } = await startTestApi(t);
  await put('/v1/kv/a', 'four');
  const head = await request('/v1/kv/a', { method: 'HEAD' });
  assert.equal(head.status, 200);
  assert.equal(head.headers.get('content-length'), '4');
  assert.equal(head.headers.get('etag'), '"2"');
  assert.equal(await head.text(), '');
  assert.equal((await request('/v1/kv/b', { method: 'HEAD' })).status, 404);
});

test('a read at an earlier revision returns the earlier value', async (t) => {
  const { request, put } = await startTestApi(t);
  await put('/v1/kv/a', 'one');
  await put('/v1/kv/a', 'two');
  assert.equal(await (await request('/v1/kv/a?revision=2')).text(), 'one');
  const later = await errorOf(await request('/v1/kv/a?revision=9'));
  assert.deepEqual([later.status, later.code], [400, 'future_revision']);
  await put('/v1/kv/b', '');
  assert.match((await errorOf(await request('/v1/kv/b?revision=2'))).message, /at revision 2/);
});

test('read options are passed to the member', async (t) => {
  const { request, member, put } = await startTestApi(t);
  await put('/v1/kv/a', '');
  member.calls.length = 0;
  await request('/v1/kv/a?consistency=serializable&timeout=1.5&forward=false');
  const [call] = member.calls as [string, { options: unknown }][];
  assert.partialDeepStrictEqual(call![1].options, { timeoutMs: 1500, mayForward: false, consistency: 'serializable' });
});

test('put and delete return the previous value on request', async (t) => {
  const { request, put } = await startTestApi(t);
  assert.deepEqual(await (await put('/v1/kv/a?prev=true', 'one')).json(), { revision: 2 });
  const second = (await (await put('/v1/kv/a?prev', 'two')).json()) as ApiPutResponse;
  const previous = { key: 'a', value: 'one', create_revision: 2, mod_revision: 2, version: 1 };
  assert.deepEqual(second, { revision: 3, previous });
  const removed = await request('/v1/kv/a?prev=true', { method: 'DELETE' });
  assert.deepEqual(await removed.json(), {
    revision: 4,
    deleted: 1,
    previous: [{ ...previous, value: 'two', mod_revision: 3, version: 2 }],
  });
  const again = await request('/v1/kv/a?prev=true', { method: 'DELETE' });
  assert.deepEqual(await again.json(), { revision: 4, deleted: 0, previous: [] });
});

test('If-None-Match: * creates, and never overwrites', async (t) => {
  const { request, put } = await startTestApi(t);
  const create = { 'if-none-match': '*' };
  assert.equal((await put('/v1/kv/a', 'one', create)).status, 200);
  const refused = await put('/v1/kv/a', 'two', create);
  assert.equal(refused.headers.get('etag'), '"2"');
  const { status, code, revision, message } = await errorOf(refused);
  assert.deepEqual([status, code, revision], [412, 'precondition_failed', 2]);
  assert.match(message, /the key is at revision 2/);
  assert.equal(await (await request('/v1/kv/a')).text(), 'one');
});

test('If-Match overwrites or deletes only the given revision', async (t) => {
  const { request, put } = await startTestApi(t);
  const absent = await errorOf(await put('/v1/kv/a', 'x', { 'if-match': '*' }));
  assert.deepEqual([absent.code, absent.revision], ['precondition_failed', 0]);
  await put('/v1/kv/a', 'one');
  const put3 = await put('/v1/kv/a?prev=true', 'two', { 'if-match': '"2"' });
  assert.equal(put3.headers.get('etag'), '"3"');
  assert.equal(((await put3.json()) as ApiPutResponse).previous?.value, 'one');
  assert.equal((await put('/v1/kv/a', 'three', { 'if-match': '"2"' })).status, 412);
  const removal = (tag: string) => request('/v1/kv/a', { method: 'DELETE', headers: { 'if-match': tag } });
  assert.equal((await errorOf(await removal('"2"'))).revision, 3);
  assert.deepEqual(await (await removal('"3"')).json(), { revision: 4, deleted: 1 });
  assert.equal((await errorOf(await removal('*'))).revision, 0);
});

test('a malformed condition is rejected and nothing is written', async (t) => {
  const { put, member } = await startTestApi(t);
  const { status, message } = await errorOf(await put('/v1/kv/a', 'v', { 'if-match': '2' }));
  assert.equal(status, 400);
  assert.match(message, /in double quotes/);
  assert.equal(member.store.revision, 1);
});

test('a list of revisions matches any one of them, and never a missing key', async (t) => {
  const { request, put } = await startTestApi(t);
  const either = { 'if-match': 'W/"2", "3"' };
  assert.equal((await errorOf(await put('/v1/kv/a', 'x', either))).revision, 0);
  await put('/v1/kv/a', 'one');
  assert.equal((await put('/v1/kv/a', 'two', either)).status, 200);
  assert.equal((await put('/v1/kv/a', 'three', { ...either, 'if-none-match': '"3"' })).status, 412);
  assert.equal((await put('/v1/kv/a', 'three', { ...either, 'if-none-match': '"2", "x"' })).status, 200);
  const late = await errorOf(await put('/v1/kv/a', 'four', either));
  assert.deepEqual([late.status, late.revision], [412, 4]);
  assert.equal(await (await request('/v1/kv/a')).text(), 'three');
});

test('a conditional read of a missing key returns 404', async (t) => {
  const { request } = await startTestApi(t);
  for (const headers of [{ 'if-match': '*' }, { 'if-match': '"2"' }, { 'if-none-match': '*' }]) {
    assert.equal((await request('/v1/kv/a', { headers })).status, 404);
  }
});

test('a conditional read of an unchanged value returns 304', async (t) => {
  const { request, put } = await startTestApi(t);
  await put('/v1/kv/a', 'one');
  const same = await request('/v1/kv/a', { headers: { 'if-none-match': '"2"' } });
  assert.equal(same.status, 304);
  assert.equal(same.headers.get('etag'), '"2"');
  assert.equal(await same.text(), '');
  await put('/v1/kv/a', 'two');
  assert.equal((await request('/v1/kv/a', { headers: { 'if-none-match': '"2"' } })).status, 200);
  assert.equal((await request('/v1/kv/a', { headers: { 'if-match': '"2"' } })).status, 412);
});

test('a poller that has no revision yet can send an empty tag', async (t) => {
  const { request, put } = await startTestApi(t);
  await put('/v1/kv/a', 'one');
  assert.equal(await (await request('/v1/kv/a', { headers: { 'if-none-match': '""' } })).text(), 'one');
});

test('a key can be attached only to an existing lease', async (t) => {
  const { request, put, post } = await startTestApi(t);
  await post('/v1/leases', { id: '7', ttl_seconds: 60 });
  assert.equal((await put('/v1/kv/a?lease=7', 'v')).status, 200);
  assert.equal((await request('/v1/kv/a')).headers.get('x-quorate-lease'), '7');
  const { status, code } = await errorOf(await put('/v1/kv/a?lease=8', 'v'));
  assert.deepEqual([status, code], [404, 'lease_not_found']);
  assert.equal((await put('/v1/kv/a?lease=x', 'v')).status, 400);
});

test('a request with an Idempotency-Key is applied once, and retries get the same response', async (t) => {
  const { put } = await startTestApi(t);
  const key = { 'idempotency-key': 'k1' };
  const first = await (await put('/v1/kv/a?timeout=2', 'v', key)).json();
  assert.deepEqual(await (await put('/v1/kv/a?timeout=1', 'v', key)).json(), first);
  const other = await errorOf(await put('/v1/kv/a', 'w', key));
  assert.deepEqual([other.status, other.code], [422, 'idempotency_key_reused']);
});

test('a retry after a failed precondition gets the same response', async (t) => {
  const { put } = await startTestApi(t);
  const headers = { 'idempotency-key': 'k1', 'if-match': '"9"' };
  assert.equal((await put('/v1/kv/a', 'v', headers)).status, 412);
  await put('/v1/kv/a', 'other');
  assert.equal((await errorOf(await put('/v1/kv/a', 'v', headers))).revision, 0);
});

test('an unknown parameter or method is rejected', async (t) => {
  const { request, put, member } = await startTestApi(t);
  assert.match((await errorOf(await put('/v1/kv/a?lese=7', 'v'))).message, /unknown parameter 'lese'/);
  const post = await request('/v1/kv/a', { method: 'POST', body: 'v' });
  assert.equal(post.headers.get('allow'), 'GET, HEAD, PUT, DELETE');
  assert.equal((await errorOf(post)).code, 'method_not_allowed');
  assert.equal(member.store.revision, 1);
});

test('request metrics are labeled by route instead of by key', async (t) => {
  const { request, put, observed } = await startTestApi(t);
  await put('/v1/kv/secret', 'v');
  await request('/v1/kv/other');
  assert.deepEqual(observed, ['PUT /v1/kv/:key 200', 'GET /v1/kv/:key 404']);
});
