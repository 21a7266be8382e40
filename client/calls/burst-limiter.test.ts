import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { type TestContext, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { createClient } from '../client.ts';
import { mockTime } from '../testing/mock-time.ts';
import { track } from '../testing/scenario.ts';
import { MAX_RUNNING_CALLS } from './burst-limiter.ts';
import { type InternalCallOptions, IS_ESTABLISHED } from './caller.ts';

/** Starts as many puts as may run, toward a member that responds only when the test says so. */
function startBurst(t: TestContext) {
  const time = mockTime(t);
  const advance = async (ms: number): Promise<void> => {
    time.advance(ms);
    await setImmediate();
  };
  const tenant = new AsyncLocalStorage<string>();
  const requests: { key: string; tenant: string | undefined; respond(): void }[] = [];
  const client = createClient({
    endpoints: ['http://127.0.0.1:1'],
    fetch: (url, init) =>
      new Promise((resolve, reject) => {
        const key = new URL(url as string).pathname.split('/').at(-1)!;
        requests.push({ key, tenant: tenant.getStore(), respond: () => resolve(Response.json({ revision: 2 })) });
        init!.signal!.addEventListener('abort', () => reject(init!.signal!.reason));
      }),
  });
  const fill = () => Array.from({ length: MAX_RUNNING_CALLS }, () => track(client.put('burst', '')));
  return { client, tenant, requests, advance, fill };
}

test('calls beyond the limit wait in order, each with its own context, signal and timeout', async (t) => {
  const { client, tenant, requests, advance, fill } = startBurst(t);
  fill();
  const stop = new AbortController();
  const canceled = track(client.put('canceled', '', { signal: stop.signal }));
  const hasty = track(client.put('hasty', '', { timeoutMs: 100 }));
  for (const name of ['first', 'second']) tenant.run(name, () => track(client.put(name, '')));
  track(client.get('read'));
  track(client.put('lock', '', { [IS_ESTABLISHED]: true } as InternalCallOptions));
  stop.abort(new Error('canceled'));
  await advance(100);
  assert.match(canceled(), /canceled/);
  assert.equal(hasty(), 'timeout');

  requests[0]!.respond();
  await advance(0);
  assert.deepEqual(
    requests.slice(MAX_RUNNING_CALLS).map((request) => [request.key, request.tenant]),
    [
      ['read', undefined],
      ['lock', undefined],
      ['first', 'first'],
    ],
  );
});

test('a long wait behind calls that get responses does not count as silence of the members', async (t) => {
  const { client, requests, advance, fill } = startBurst(t);
  fill();
  const last = track(client.put('last', ''));
  await advance(4_900);
  requests[0]!.respond();
  await advance(0);
  // Two attempts time out, after which a call that knew of no response would fail.
  for (const ms of [5_000, 2_000, 5_000, 2_000]) await advance(ms);
  requests.findLast(({ key }) => key === 'last')!.respond();
  await advance(0);
  assert.equal(last(), 'resolved');
});

test('reads that wait for a quorum do not delay a serializable read', async (t) => {
  const { client, requests, advance } = startBurst(t);
  for (let count = 0; count < MAX_RUNNING_CALLS; count++) track(client.get('linearizable'));
  track(client.get('serializable', { consistency: 'serializable' }));
  await advance(0);
  assert.equal(requests.at(-1)!.key, 'serializable');
});
