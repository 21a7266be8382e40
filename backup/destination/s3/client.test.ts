import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openClient } from './client.ts';

const ENDPOINT = 'http://127.0.0.1:1';
const VARIABLES = ['AWS_ENDPOINT_URL_S3', 'AWS_ENDPOINT_URL'];

test('a store other than AWS gets path-style addresses, whether an option or a variable names it', () => {
  const usesPathStyle = (endpoint: string | null) => openClient('s3://bucket/', endpoint, 1000).config.forcePathStyle;
  for (const name of VARIABLES) delete process.env[name];
  assert.deepEqual([usesPathStyle(null), usesPathStyle(ENDPOINT)], [false, true]);
  for (const name of VARIABLES) {
    process.env[name] = ENDPOINT;
    assert.equal(usesPathStyle(null), true, name);
    delete process.env[name];
  }
});
