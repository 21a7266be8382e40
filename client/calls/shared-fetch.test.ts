import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { type TestContext, test } from 'node:test';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { createClient } from '../client.ts';
import { nodeFetch } from '../node/index.ts';
import { tlsFetch } from '../tls.ts';

const TENANTS = ['a', 'b', 'c', 'd'];
const tenant = new AsyncLocalStorage<string>();
const builtIn = fetch;

type Hooked = { readonly request: { readonly path: string } };

/** Makes concurrent puts, each as the tenant that its key names. Returns each request's path and context. */
async function putAsTenants(t: TestContext, fetch?: typeof builtIn): Promise<string[]> {
  const client = createClient({ endpoints: [(await startTestApi(t)).url], fetch, attemptTimeoutMs: 60_000 });
  await client.get('announcement');
  const requests: string[] = [];
  const note = (message: unknown) =>
    requests.push(`${(message as Hooked).request.path.split('?')[0]} as ${tenant.getStore() ?? 'nobody'}`);
  const channels = ['undici:request:create', 'http.client.request.created'];
  for (const channel of channels) subscribe(channel, note);
  await Promise.all(TENANTS.map((name) => tenant.run(name, () => client.put(name, ''))));
  for (const channel of channels) unsubscribe(channel, note);
  return requests;
}

test("a function of the application sends each call in its caller's context", async (t) => {
  const singly = TENANTS.map((name) => `/v1/kv/${name} as ${name}`);
  const wrappers: (typeof builtIn)[] = [
    function fetch(url, init) {
      return builtIn(url, init);
    },
    builtIn.bind(null),
    new Proxy(builtIn, {}),
    new Proxy(nodeFetch(), {}),
  ];
  for (const wrapper of wrappers) assert.deepEqual(await putAsTenants(t, wrapper), singly);

  t.mock.property(globalThis, 'fetch', wrappers[0]);
  assert.deepEqual(await putAsTenants(t), singly);
});

test("the runtime's and the client's own transports send batches, in no caller's context", async (t) => {
  for (const transport of [undefined, fetch, nodeFetch(), tlsFetch({})])
    assert.deepEqual(await putAsTenants(t, transport), ['/v1/kv/a as a', '/v1/batch as nobody']);
});
