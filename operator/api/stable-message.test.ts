import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stableMessage } from './stable-message.ts';

test('two failures of the same kind produce the same message', () => {
  const of = (ms: number, ip: string, version: number) =>
    stableMessage(
      new Error(
        `http://${ip}:2379: no answer within ${ms} ms; resourceVersion ${version} at 2026-01-01T00:00:${ms % 60}Z`,
      ),
    );
  assert.equal(of(1999, '10.0.0.1', 4711), of(2001, '10.0.0.27', 4712));
});

test('a stable message keeps the subject of the error', () => {
  assert.equal(stableMessage(new Error('pods "db-0" is forbidden')), 'pods "db-0" is forbidden');
});

test('a timeout remains a sentence', () => {
  assert.equal(stableMessage(new Error('no response within 1999 ms')), 'no response before the timeout');
});

test('an HTTP status and a URL keep their numbers', () => {
  assert.equal(
    stableMessage('http://db-0:2379/2026?at=1234 returned HTTP 503 after 4096 bytes'),
    'http://db-0:2379/2026?at=N returned HTTP 503 after N bytes',
  );
});

test("OpenSSL's thread ID and IPv6 addresses are removed", () => {
  assert.equal(stableMessage('db: 00631EB0BF7F0000:error:0A00010B:SSL routines'), 'db: error:0A00010B:SSL routines');
  for (const address of [
    '2001:db8::a1:443',
    '2001:db8:1:2:3:4:5:f:443',
    '2001:db8:::443',
    '::1:2379',
    '[fd00::a]:2379',
  ])
    assert.equal(stableMessage(`connect ETIMEDOUT ${address}`), 'connect ETIMEDOUT ADDRESS');
  for (const text of ['std::bad_alloc', 'arn:aws:s3:::db', 'main.js:12:34']) assert.equal(stableMessage(text), text);
});
