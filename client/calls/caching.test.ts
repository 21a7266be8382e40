import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { createClient } from '../client.ts';

test('requests bypass caches, and responses forbid caching', async (t) => {
  const { url } = await startTestApi(t);
  const fetch = t.mock.fn(globalThis.fetch);
  const client = createClient({ endpoints: [url], fetch });
  await client.get('missing');
  await client.put('a', '1');
  await Promise.all([client.get('a'), client.count(), client.leases(), client.status(), client.readiness()]);
  const watch = client.watch({ key: 'a' });
  await watch.start();
  await watch.close();
  assert.equal(fetch.mock.callCount(), 8);
  for (const { arguments: sent, result } of fetch.mock.calls) {
    assert.equal(sent[1]?.cache, 'no-store', sent[0] as string);
    assert.match((await result!).headers.get('cache-control') ?? '', /^no-store(?:, no-transform)?$/);
  }
});

test('the exception with which Next.js stops prerendering passes through unchanged', async () => {
  const stop = Object.assign(new Error('no-store fetch'), { digest: 'DYNAMIC_SERVER_USAGE' });
  const client = createClient({ endpoints: ['http://127.0.0.1:1'], fetch: () => Promise.reject(stop) });
  await assert.rejects(client.get('a'), (error) => error === stop);
});

test('requests omit the cache option in a runtime that rejects it', async (t) => {
  const { url } = await startTestApi(t);
  class StrictRequest extends Request {
    constructor(address: string, init?: RequestInit) {
      if (init?.cache !== undefined) throw new Error("The 'cache' field is not implemented.");
      super(address, init);
    }
  }
  t.mock.property(globalThis, 'Request', StrictRequest as typeof Request);
  const fetch: typeof globalThis.fetch = (address, init) => globalThis.fetch(new Request(address, init));
  const client = createClient({ endpoints: [url], fetch, onRetry: assert.ifError });
  assert.equal(await client.get('a'), null);
  await client.readiness();
});
