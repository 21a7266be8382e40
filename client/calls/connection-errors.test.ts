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
