// @test {"suite": "core", "needs": []}

import assert from 'node:assert/strict';
import test from 'node:test';
import * as client from '../../client/keys/key-value.ts';

const page = (await import(import.meta.resolve('../../node/console/api/etag.js'))) as Pick<typeof client, 'parseEtag'>;

test('the client and the console read the same revision from an ETag', () => {
  for (const [etag, revision] of [
    ['"81"', 81],
    ['W/"81"', 81],
    ['"81-gzip"', 81],
    ['W/"81-br"', 81],
    ['"1000000000081"', 1_000_000_000_081],
    ['"abc"', Number.NaN],
    ['', Number.NaN],
    [null, Number.NaN],
  ] as const)
    assert.deepEqual([client.parseEtag(etag), page.parseEtag(etag)], [revision, revision], String(etag));
});
