import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formerSource } from './former-source.ts';

test('the message says whether the former source still accepts writes or renews leases', () => {
  const [source, cluster] = [['http://10.0.1.1:2379'], ['http://10.0.0.1:2379']];
  assert.match(formerSource('Etcd', source, cluster), /accepts no more writes.*still renews leases, so stop it now/);
  assert.match(
    formerSource('Quorate', source, cluster),
    /follow http:\/\/10\.0\.0\.1:2379 --endpoints http:\/\/10\.0\.1\.1:2379$/,
  );
  assert.match(formerSource('LeftAlone', source, cluster), /any further write to it is lost: stop it/);
});
