import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { inspect } from 'node:util';
import { createClient } from './client.ts';
import { QuorateError } from './errors.ts';
import { KeyValue } from './keys/key-value.ts';
import { compare, operation } from './keys/transaction.ts';
import { FakeMember, failure, json } from './testing/fake-member.ts';
import { mockTime } from './testing/mock-time.ts';

test('get returns the value and revisions of a key', async () => {
  await using member = await FakeMember.start((response) =>
    response
      .writeHead(200, {
        etag: '"12"',
        'x-quorate-create-revision': '10',
        'x-quorate-version': '3',
        'x-quorate-lease': '77',
      })
      .end('hello'),
  );
  const item = await createClient({ endpoints: [member.url] }).get('greeting', {
    consistency: 'serializable',
    revision: 12,
  });
  assert.deepEqual(item?.toJSON(), {
    key: 'greeting',
    value: 'hello',
    create_revision: 10,
    mod_revision: 12,
    version: 3,
    lease: '77',
  });
  assert.equal(member.asked[0]!.query.get('consistency'), 'serializable');
  assert.equal(member.asked[0]!.query.get('revision'), '12');
});

test('the revision is parsed from an ETag altered by a proxy, and a missing ETag fails a conditional write', async () => {
  for (const etag of ['W/"81"', '"81-gzip"']) {
    await using member = await FakeMember.start((response) => response.writeHead(200, { etag }).end('v'));
    const found = await createClient({ endpoints: [member.url] }).get('a');
    assert.equal(found?.modRevision, 81);
  }
  await using without = await FakeMember.start((response) =>
    response.writeHead(200, { 'content-type': 'application/octet-stream' }).end('v'),
  );
  const client = createClient({ endpoints: [without.url] });
  const ifRevision = (await client.get('a'))!.modRevision;
  await assert.rejects(client.put('a', 'w', { ifRevision }), /ifRevision is NaN.*proxy/);
  await assert.rejects(client.delete('a', { ifRevision }), { code: 'invalid_request' });
  assert.equal(without.asked.length, 1);
});

test('get returns null for a missing key', async () => {
  await using member = await FakeMember.start(failure(404, 'key_not_found'));
  assert.equal(await createClient({ endpoints: [member.url] }).get('nothing'), null);
});

test('any key is encoded losslessly in the path or the query', async () => {
  await using member = await FakeMember.start(json(200, { revision: 2 }));
  const client = createClient({ endpoints: [member.url] });
  const inPath = ['a', 'a/b c', '.ü/...', 'a:b@c'];
  const inQuery = ['/a', 'a/', 'a//b', '..', '.', 'a/../b', '%2F', 'a;b', 'a\\b', 'a?', '#', 'a\nb', 'a+b%'];
  for (const key of [...inPath, ...inQuery, new Uint8Array([0xff, 0])]) await client.put(key, '');
  assert.deepEqual(
    member.asked.map(({ path, query }) => [path, query.get('key') ?? query.get('key_base64')]),
    [
      ['/v1/kv/a', null],
      ['/v1/kv/a/b%20c', null],
      ['/v1/kv/.%C3%BC/...', null],
      ['/v1/kv/a%3Ab%40c', null],
      ...inQuery.map((key) => ['/v1/kv', key]),
      ['/v1/kv', '/wA='],
    ],
  );
});

test('a lone surrogate and an empty key are rejected before a request is sent', async () => {
  await using member = await FakeMember.start(json(200, { revision: 2 }));
  const client = createClient({ endpoints: [member.url] });
  await assert.rejects(client.put('\ud800', ''), /surrogate/);
  await assert.rejects(client.put('', ''), /empty/);
  assert.equal(member.asked.length, 0);
});

test('a range follows the cursor to the last page', async () => {
  const item = (key: string) => ({ key, value: key, create_revision: 2, mod_revision: 2, version: 1 });
  await using member = await FakeMember.start((response, asked) => {
    const isFirst = asked.query.get('cursor') === null;
    const page = isFirst ? { items: [item('a')], more: true, cursor: 'next' } : { items: [item('b')], more: false };
    json(200, { revision: 2, count: 2, ...page })(response, asked);
  });
  const keys: string[] = [];
  for await (const { key } of createClient({ endpoints: [member.url] }).range({ prefix: '', pageSize: 1 }))
    keys.push(key);
  assert.deepEqual(keys, ['a', 'b']);
  assert.equal(member.asked[1]!.query.get('limit'), '1');
});

test('a transaction is sent in the API format, with bytes as base64', async () => {
  await using member = await FakeMember.start(
    json(200, {
      revision: 5,
      succeeded: true,
      results: [{ put: { revision: 5 } }, { get: { revision: 5, items: [], count: 0, more: false } }],
    }),
  );
  const reply = await createClient({ endpoints: [member.url] }).txn({
    if: [compare.absent('k'), compare.modRevision('m', '>', 4)],
    then: [operation.put('k', new Uint8Array([0xff])), operation.get('p/', { prefix: true })],
  });
  assert.deepEqual(JSON.parse(member.asked[0]!.body), {
    if: [
      { key: 'k', create_revision: 0 },
      { key: 'm', comparison: '>', mod_revision: 4 },
    ],
    then: [{ put: { key: 'k', value_base64: '/w==' } }, { get: { key: 'p/', prefix: true } }],
  });
  assert.deepEqual(
    reply.results.map(({ kind }) => kind),
    ['put', 'get'],
  );
});

test('a logged item shows its key and value', () => {
  const item = KeyValue.fromApi({ key: 'a', value: 'b', create_revision: 2, mod_revision: 3, version: 2 });
  const shown = inspect(item, { breakLength: Number.POSITIVE_INFINITY });
  assert.equal(shown, "{ key: 'a', value: 'b', createRevision: 2, modRevision: 3, version: 2, lease: null }");
});

test('KeyValue preserves binary data', () => {
  const item = KeyValue.fromApi({
    key_base64: '/wA=',
    value: '\ufeffx',
    create_revision: 1,
    mod_revision: 1,
    version: 1,
  });
  assert.deepEqual([...item.keyBytes], [0xff, 0]);
  assert.equal(item.value, '\ufeffx');
  assert.deepEqual(JSON.parse(JSON.stringify(item)).key_base64, '/wA=');
});

test('statuses queries every endpoint and reports the unreachable ones', async () => {
  await using member = await FakeMember.start(json(200, { name: 'm1', incarnation: 'a' }));
  await using other = await FakeMember.start(failure(500, 'internal'));
  const [first, second] = await createClient({ endpoints: [member.url, other.url] }).statuses();
  assert.ok(first && 'status' in first && first.status.name === 'm1');
  assert.ok(second && 'error' in second && second.error.code === 'internal');
});

test('a broken snapshot stream throws instead of ending early', async () => {
  await using member = await FakeMember.start((response) => {
    response.writeHead(200, { 'content-type': 'application/octet-stream' });
    response.write('first half', () => response.destroy());
  });
  const { chunks } = await createClient({ endpoints: [member.url] }).snapshot();
  await assert.rejects(async () => {
    for await (const _ of chunks);
  }, isUnreachable);
});

test('a snapshot stream fails promptly if the member hangs', async (t) => {
  const time = mockTime(t);
  await using member = await FakeMember.start((response, { path }) => {
    if (path === '/v1/snapshot')
      response.writeHead(200, { 'content-type': 'application/octet-stream' }).write('first half');
    // The liveness check times out.
    else time.advance(100);
  });
  const { chunks } = await createClient({ endpoints: [member.url], attemptTimeoutMs: 100 }).snapshot();
  const reading = chunks[Symbol.asyncIterator]();
  await reading.next();
  const next = reading.next();
  await turn();
  time.advance(6_000);
  await assert.rejects(next, { code: 'unreachable', message: /no data received for 6 s/ });
});

function isUnreachable(error: unknown): boolean {
  return error instanceof QuorateError && error.code === 'unreachable';
}
