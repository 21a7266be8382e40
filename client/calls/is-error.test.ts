import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInNewContext } from 'node:vm';
import { createClient } from '../client.ts';
import { unknownAfter } from './retry.ts';

test('a write that cannot be repeated fails over after a refused connection from another realm', async () => {
  const refusal: Error = runInNewContext(`new TypeError('fetch failed', {
    cause: new AggregateError([Object.assign(new Error('connect'), { code: 'ECONNREFUSED' })]),
  })`);
  const client = createClient({
    endpoints: ['http://down.invalid', 'http://up.invalid'],
    fetch: async (url) => {
      if ((url as string).includes('down')) throw refusal;
      return Response.json({ revision: 2 });
    },
  });
  assert.equal((await client.put('a', '1', { idempotencyKey: null })).revision, 2);
});

test('a parse error from another realm is attributed to the web page', async () => {
  const json = async () => runInNewContext('JSON.parse("<html>")');
  const page = Object.assign(new Response(null, { headers: { 'content-type': 'text/html' } }), { json });
  const client = createClient({ endpoints: ['http://proxy.invalid'], fetch: async () => page });
  await assert.rejects(client.put('a', '1', { idempotencyKey: null }), /web page/);
});

test('an unknown outcome quotes the message of an error from another realm', () => {
  assert.match(unknownAfter(runInNewContext('new Error("no token")')).message, /the retry failed: no token$/);
});
