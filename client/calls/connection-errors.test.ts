import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeConnectionFailure } from './connection-errors.ts';

test('a connection that is closed or reset on loopback may be a published port without a listener', () => {
  const closed = Object.assign(new Error('other side closed'), { code: 'UND_ERR_SOCKET', socket: { bytesRead: 0 } });
  const reset = Object.assign(new Error('read ECONNRESET'), { code: 'ECONNRESET' });
  for (const error of [closed, reset]) {
    for (const url of ['http://127.0.0.1:2379/v1/status', 'https://localhost:2379', 'http://[::1]:2379'])
      assert.match(describeConnectionFailure(error, url).why, /published port has no listener/);
    assert.doesNotMatch(describeConnectionFailure(error, 'http://demo-0.demo:2379').why, /published port/);
  }
});

test('a failure before the connection is ready proves that nothing was sent', () => {
  const wasConnected = (cause: unknown) =>
    describeConnectionFailure(new TypeError('fetch failed', { cause }), 'http://member').wasConnected;
  const failure = (code: string, syscall?: string) => Object.assign(new Error(code), { code, syscall });
  assert.equal(wasConnected(new Error('bad port')), false);
  for (const code of ['ETIMEDOUT', 'EHOSTUNREACH', 'ECONNRESET']) {
    assert.equal(wasConnected(failure(code, 'connect')), false, code);
    assert.equal(wasConnected(failure(code, 'read')), true, code);
  }
  assert.equal(wasConnected(failure('EAI_FAIL', 'getaddrinfo')), false);
  assert.equal(wasConnected(failure('CERT_HAS_EXPIRED')), false);
  assert.equal(wasConnected(new Error('no response within 5000 ms')), true);
});
