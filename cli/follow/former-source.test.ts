import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeFormerSource } from './former-source.ts';

test('the message says whether the former source still accepts writes or renews leases', () => {
  const [source, cluster] = [['http://10.0.1.1:2379'], ['http://10.0.0.1:2379']];
  assert.match(
    describeFormerSource('FencedEtcd', source, cluster),
    /accepts no more writes.*still renews leases, so stop it now/,
  );
  assert.match(
    describeFormerSource('Replaced', source, cluster),
    /follow http:\/\/10\.0\.0\.1:2379 --endpoints http:\/\/10\.0\.1\.1:2379$/,
  );
  assert.match(describeFormerSource('Unfenced', source, cluster), /any further write to it is lost: stop it/);
});
