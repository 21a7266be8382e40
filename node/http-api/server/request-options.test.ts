import assert from 'node:assert/strict';
import test from 'node:test';
import { testAdmission, testClient } from '../../admission/testing/test-admission.ts';
import { testApiLimits as limits } from '../testing/start-test-api.ts';
import { parseQuery } from './query.ts';
import { type RequestIdentity, readOptions, readParameters, writeOptions } from './request-options.ts';

const admission = testAdmission();
const request = admission.begin(testClient(admission), 'GET /');
const bounds = { api: { limits }, clientRequest: request };
const known = new Set([...readParameters, 'lease', 'prev']);
const read = (query: string) => readOptions(parseQuery(query, known), bounds);

test('requests default to linearizable, forwarded, and a timeout of 5 seconds', () => {
  assert.deepEqual(read(''), {
    timeoutMs: 5000,
    mayForward: true,
    request,
    consistency: 'linearizable',
    needsPrimary: false,
  });
  assert.deepEqual(read('consistency=serializable'), {
    timeoutMs: 5000,
    mayForward: true,
    request,
    consistency: 'serializable',
    needsPrimary: false,
  });
  assert.equal(read('forward=false').mayForward, false);
});

for (const [text, ms] of [
  ['5', 5000],
  ['0.25', 250],
  ['60', 60_000],
  ['500ms', 500],
  ['2s', 2000],
] as const) {
  test(`timeout=${text} is ${ms} ms`, () => assert.equal(read(`timeout=${text}`).timeoutMs, ms));
}

for (const query of [
  'timeout=0',
  'timeout=-1',
  'timeout=61',
  'timeout=abc',
  'timeout=',
  'timeout=1e3',
  'timeout=0.0001',
]) {
  test(`${query} is rejected`, () =>
    assert.throws(() => read(query), { code: 'invalid_request', message: /'timeout'/ }));
}

test('an unknown consistency is rejected', () => {
  assert.throws(() => read('consistency=eventual'), { message: /must be linearizable or serializable/ });
});

const fingerprint = (query: string, change: Partial<RequestIdentity> = {}) => {
  const identity = {
    method: 'PUT',
    path: '/v1/kv/a',
    query: parseQuery(query, known),
    ifMatch: undefined,
    ifNoneMatch: undefined,
    body: Buffer.from('v'),
    ...change,
  };
  return writeOptions('key', identity, bounds).idempotency!.fingerprint.toString('hex');
};

test('the fingerprint ignores the timeout and forwarding options', () => {
  const first = fingerprint('lease=7&prev=true');
  assert.equal(Buffer.from(first, 'hex').length, 32);
  assert.equal(fingerprint('prev=true&timeout=2&lease=7&forward=false'), first);
});

test('different requests have different fingerprints', () => {
  const first = fingerprint('lease=7');
  const others = [
    fingerprint('lease=8'),
    fingerprint(''),
    fingerprint('lease=7', { method: 'DELETE' }),
    fingerprint('lease=7', { path: '/v1/kv/b' }),
    fingerprint('lease=7', { body: Buffer.from('w') }),
    fingerprint('lease=7', { ifMatch: '"1"' }),
    fingerprint('lease=7', { ifNoneMatch: '"1"' }),
  ];
  assert.equal(new Set([first, ...others]).size, 8);
});

test('an Idempotency-Key has 1 to 255 characters', () => {
  for (const key of ['', 'x'.repeat(256)]) {
    const identity = {
      method: 'PUT',
      path: '/',
      query: parseQuery(null, known),
      ifMatch: undefined,
      ifNoneMatch: undefined,
    };
    assert.throws(() => writeOptions(key, { ...identity, body: null }, bounds), { code: 'invalid_request' });
  }
});
