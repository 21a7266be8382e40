import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseInitialCluster } from './snapshot.ts';

test('parses --initial-cluster into names and peer addresses', () => {
  assert.deepEqual(parseInitialCluster('m1=10.0.0.1:2380, m2=[::1]:2380'), [
    { name: 'm1', peerAddress: '10.0.0.1:2380' },
    { name: 'm2', peerAddress: '[::1]:2380' },
  ]);
  for (const [wrong, message] of [
    ['m1', /'m1' must have the form NAME=HOST:PORT/],
    ['m1=host', /must have the form/],
    ['m1=a:1,m1=b:1', /'m1' is listed twice/],
    ['m1=a:1,m2=a:1', /'a:1' is listed twice/],
  ] as const) {
    assert.throws(() => parseInitialCluster(wrong), message);
  }
});
