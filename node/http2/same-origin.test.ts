import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isCrossOrigin } from './same-origin.ts';

test('a proxy may add the default port to Host, but another port is another origin', () => {
  for (const [origin, host, expected] of [
    ['https://db.example', 'db.example:443', false],
    ['http://db.example', 'db.example:80', false],
    ['http://[::1]', '[::1]:80', false],
    ['http://db.example', 'db.example:443', true],
    ['http://db.example', 'db.example:2379', true],
    ['https://db.example:8443', 'db.example', true],
    ['null', 'db.example', true],
    ['file://', undefined, true],
  ] as const)
    assert.equal(isCrossOrigin({ origin, host }), expected, `${origin} at ${host}`);
});
