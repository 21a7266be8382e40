import assert from 'node:assert/strict';
import test from 'node:test';
import { objectOf } from '../json/json-object.ts';
import { errorOf, startTestApi } from '../testing/start-test-api.ts';
import { decodeTxn } from './txn.ts';

const decode = (json: unknown, maxRequestBytes = 1000) =>
  decodeTxn(objectOf(json, 'body'), { maxRequestBytes, maxTxnOperations: 128 });
const key = Buffer.from('k');

test('compares and operations are converted to a store command', () => {
  const command = decode({
    if: [
      { key: 'k', exists: false },
      { key: 'k', comparison: '>', mod_revision: 3 },
      { key: 'k', value_base64: '/w==' },
      { key: 'k', prefix: true, comparison: '!=', lease: '0' },
    ],
    then: [{ put: { key: 'k', value: 'é', lease: '9', prev: true } }, { get: { key: 'k', range_end: 'l', limit: 2 } }],
    else: [{ delete: { key_base64: '/w==' } }, { txn: { then: [{ get: { key: 'k', keys_only: true } }] } }],
  });
  assert.deepEqual(command.compares, [
    { key, rangeEnd: null, comparison: 'Equal', target: 'Create', number: 0 },
    { key, rangeEnd: null, comparison: 'Greater', target: 'Mod', number: 3 },
    { key, rangeEnd: null, comparison: 'Equal', target: 'Value', value: Buffer.from([0xff]) },
    { key, rangeEnd: Buffer.from('l'), comparison: 'NotEqual', target: 'Lease', lease: 0n },
  ]);
  const [put, get] = command.success;
  assert.deepEqual(put, {
    kind: 'Put',
    key,
    value: Buffer.from('é'),
    lease: 9n,
    returnPrevious: true,
  });
  assert.ok(get?.kind === 'Range' && get.limit === 2 && get.rangeEnd?.equals(Buffer.from('l')));
  const [remove, nested] = command.failure;
  assert.deepEqual(remove, {
    kind: 'DeleteRange',
    key: Buffer.from([0xff]),
    rangeEnd: null,
    returnPrevious: false,
  });
  assert.ok(nested?.kind === 'Txn' && nested.success[0]?.kind === 'Range' && nested.success[0].keysOnly);
});

test('every comparison and target is converted', () => {
  const on = { key, rangeEnd: null };
  for (const [compare, expected] of [
    [{ exists: true }, { comparison: 'NotEqual', target: 'Create', number: 0 }],
    [
      { comparison: '<', version: 2 },
      { comparison: 'Less', target: 'Version', number: 2 },
    ],
    [
      { comparison: '=', create_revision: 0 },
      { comparison: 'Equal', target: 'Create', number: 0 },
    ],
    [{ lease: '9' }, { comparison: 'Equal', target: 'Lease', lease: 9n }],
    [{ value: 'v' }, { comparison: 'Equal', target: 'Value', value: Buffer.from('v') }],
  ])
    assert.deepEqual(decode({ if: [{ key: 'k', ...compare }] }).compares, [{ ...on, ...expected }]);
  assert.partialDeepStrictEqual(
    decode({ then: [{ get: { key: 'k', limit: 0, count_only: true } }, { delete: { key: 'k', prev: true } }] }).success,
    [{ limit: null, countOnly: true }, { returnPrevious: true }],
  );
});

for (const [what, json, message] of [
  ['an array body', [], /^body must be a JSON object/],
  ['an unknown field', { fi: [] }, /unknown field 'fi'; allowed fields are if, then, else/],
  ['an operation of two kinds', { then: [{ put: { key: 'k', value: '' }, get: { key: 'k' } }] }, /exactly one of put/],
  ['an empty operation', { then: [{}] }, /^body\.then\[0\] must contain exactly one/],
  ['a misspelled operation field', { then: [{ delete: { key: 'k', prefx: true } }] }, /unknown field 'prefx'/],
  ['a put without a value', { then: [{ put: { key: 'k' } }] }, /then\[0\]\.put\.value is missing/],
  ['a put without a key', { then: [{ put: { value: 'v' } }] }, /put\.key is missing/],
  ['an empty key', { then: [{ get: { key: '' } }] }, /the key is empty/],
  ['two encodings of one field', { then: [{ get: { key: 'k', key_base64: 'aw==' } }] }, /not both/],
  ['a lone surrogate', { then: [{ get: { key: '\ud800' } }] }, /well-formed/],
  ['a compare without a target', { if: [{ key: 'k' }] }, /exactly one of value/],
  ['a compare with two targets', { if: [{ key: 'k', version: 1, exists: true }] }, /exactly one of value/],
  ['an unknown comparison', { if: [{ key: 'k', version: 1, comparison: '>=' }] }, /comparison must be one of = != > </],
  [
    'exists with a comparison',
    { if: [{ key: 'k', exists: true, comparison: '=' }] },
    /cannot be combined with 'comparison'/,
  ],
  ['a negative revision', { if: [{ key: 'k', mod_revision: -1 }] }, /non-negative integer/],
  ['a misspelled put field', { then: [{ put: { key: 'k', value: '', ttl: 1 } }] }, /unknown field 'ttl'/],
  ['a misspelled get field', { then: [{ get: { key: 'k', limt: 1 } }] }, /unknown field 'limt'/],
  ['a misspelled compare field', { if: [{ key: 'k', version: 1, prefx: true }] }, /unknown field 'prefx'/],
  ['an unknown operation', { then: [{ get: { key: 'k' }, pit: {} }] }, /unknown field 'pit'/],
  ['a get without a key', { then: [{ get: {} }] }, /get\.key is missing/],
  ['an empty range end', { then: [{ get: { key: 'k', range_end: '' } }] }, /range_end is empty/],
  ['a lease as a number', { then: [{ put: { key: 'k', value: '', lease: 9 } }] }, /must be a lease ID/],
  ['a prefix with a range end', { then: [{ get: { key: 'k', prefix: true, range_end: 'z' } }] }, /not both/],
] as const) {
  test(`${what} is rejected with its location in the body`, () => {
    assert.throws(() => decode(json), { code: 'invalid_request', message });
  });
}

test('a branch holds at most 128 operations, nested ones included', () => {
  const gets = (count: number) => Array.from({ length: count }, () => ({ get: { key: 'k' } }));
  decode({ then: gets(128) }, 10_000);
  assert.throws(() => decode({ then: gets(129) }, 10_000), { code: 'invalid_request', message: /129 entries/ });
  assert.throws(() => decode({ if: Array(129).fill({ key: 'k', exists: true }) }), /129 entries/);
  const nested = { then: [...gets(64), { txn: { then: gets(64) } }] };
  assert.throws(() => decode(nested, 10_000), { code: 'invalid_request', message: /129 entries/ });
});

test('nesting depth is limited', () => {
  let json: object = {};
  for (let depth = 0; depth < 8; depth++) json = { then: [{ txn: json }] };
  decode(json);
  assert.throws(() => decode({ then: [{ txn: json }] }), { code: 'invalid_request', message: /nested more than/ });
});

test('the total size of keys and values is limited', () => {
  decode({ then: [{ put: { key: 'k', value: 'v'.repeat(999) } }] });
  assert.throws(() => decode({ then: [{ put: { key: 'k', value: 'v'.repeat(1000) } }] }), {
    code: 'too_large',
    message: /1001 bytes of keys and values; the limit is 1000/,
  });
});

test('a read-only transaction needs no log entry, even with an idempotency key', async (t) => {
  const { request, put, member } = await startTestApi(t);
  await put('/v1/kv/a', '1');
  const ask = async (body: object, headers: Record<string, string> = {}) => {
    member.calls.length = 0;
    const response = await request('/v1/txn', { method: 'POST', headers, body: JSON.stringify(body) });
    return { status: response.status, body: await response.json(), calls: member.calls.map(([call]) => call) };
  };
  const get = { if: [{ key: 'a', exists: true }], then: [{ get: { key: 'a' } }] };
  const read = await ask(get);
  assert.deepEqual([read.status, read.calls], [200, ['read']]);
  assert.deepEqual(await ask(get, { 'idempotency-key': 'k' }), read);
  assert.deepEqual((await ask({ then: [{ get: { key: 'a' } }, { put: { key: 'a', value: '2' } }] })).calls, [
    'propose',
  ]);
  const invalid = await ask({ then: [{ get: { key: 'a', range_end: '' } }] });
  assert.equal(invalid.status, 400);
});

test('a byte order mark is ignored, and a body that is not UTF-8 is rejected', async (t) => {
  const { request } = await startTestApi(t);
  const send = (body: Buffer) => request('/v1/txn', { method: 'POST', body: new Uint8Array(body) });
  const text = '{"then":[{"put":{"key":"k","value":"\u00fc"}}]}';
  assert.equal((await send(Buffer.from(`\ufeff${text}`))).status, 200);
  const { status, message } = await errorOf(await send(Buffer.from(text, 'latin1')));
  assert.deepEqual([status, message], [400, 'the request body is not UTF-8: convert it to UTF-8']);
});

test('a transaction that writes a key twice takes no space in the log, and the limit on operations is configurable', async (t) => {
  const { post, member } = await startTestApi(t, { limits: { maxTxnOperations: 200 } });
  const put = { put: { key: 'k', value: '' } };
  assert.equal((await post('/v1/txn', { then: [put, put] })).status, 400);
  assert.deepEqual(member.calls, []);
  assert.equal((await post('/v1/txn', { then: Array(200).fill({ get: { key: 'k' } }) })).status, 200);
});
