import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { until } from '../../test/harness/until.ts';
import { type Client, createClient } from '../client.ts';
import { QuorateError } from '../errors.ts';
import { mockTime } from '../testing/mock-time.ts';
import type { Change } from './update.ts';
import { runQueued } from './update-queue.ts';

const DEADLINE = { timeout: 60_000 };
const never = (): Promise<never> => new Promise(() => {});
const increment = (count: string | null): string => String(Number(count) + 1);

async function start(t: TestContext): Promise<Client> {
  return createClient({ endpoints: [(await startTestApi(t)).url] });
}

/** Loses its first attempt to a concurrent write, so that `retry` runs in the queue. */
function afterConflict(client: Client, retry: Change): Change {
  let hasRun = false;
  return async (value, item) => {
    if (hasRun) return retry(value, item);
    hasRun = true;
    await client.put('n', value ?? '0');
    return 'overtaken';
  };
}

test('50 concurrent increments take at most 250 requests', async (t) => {
  const { url, observed } = await startTestApi(t);
  const client = createClient({ endpoints: [url], attemptTimeoutMs: 60_000 });
  await Promise.all(Array.from({ length: 50 }, () => client.update('n', increment)));
  assert.ok(observed.length <= 250, `${observed.length} requests`);
  assert.equal((await client.get('n'))?.value, '50');
});

test('a hung change does not block the retries of other calls', DEADLINE, async (t) => {
  const client = await start(t);
  const hang = t.mock.fn(never);
  void client.update('n', afterConflict(client, hang));
  await until(() => hang.mock.callCount() === 1);
  assert.equal((await client.update('n', afterConflict(client, increment)))?.value, '1');
});

test('a change can wait for another update of the same key', DEADLINE, async (t) => {
  const client = await start(t);
  const nest = async () => void (await client.update('n', afterConflict(client, increment)));
  await client.update('n', afterConflict(client, nest));
  assert.equal((await client.get('n'))?.value, '1');
});

test('an occupied queue delays neither a first attempt nor another key', DEADLINE, async (t) => {
  const client = await start(t);
  void runQueued(client, 'n', {}, never);
  assert.equal((await client.update('n', increment))?.value, '1');
  assert.equal(await runQueued(client, 'other', {}, async () => 'ran'), 'ran');
});

test('timeoutMs and signal end the wait in the queue', DEADLINE, async () => {
  const client = {};
  void runQueued(client, 'n', {}, never);
  assert.equal(await runQueued(client, 'n', { timeoutMs: 1 }, never), 'TimedOut');
  const controller = new AbortController();
  const waiting = runQueued(client, 'n', { signal: controller.signal }, never);
  controller.abort(new Error('gone'));
  await assert.rejects(waiting, /gone/);
});

test("a timeout in the queue names the key and the call's timeoutMs", DEADLINE, async (t) => {
  const client = createClient({ endpoints: ['http://127.0.0.1:1'] });
  t.mock.method(client, 'get', async () => null);
  t.mock.method(client, 'put', () => Promise.reject(new QuorateError('precondition_failed', 'overtaken')));
  t.mock.method(performance, 'now', () => 0);
  void runQueued(client, 'n', {}, never);
  await assert.rejects(client.update('n', increment, { timeoutMs: 5 }), {
    code: 'timeout',
    message: /^the update of 'n' did not finish within 5 ms/,
  });
});

test('during an outage, queued retries do not wait for the timeout of each other', DEADLINE, async (t) => {
  const client = {};
  const failing = runQueued(client, 'n', {}, () => Promise.reject(new QuorateError('unreachable', 'down')));
  const hang = t.mock.fn(never);
  for (let count = 0; count < 3; count++) void runQueued(client, 'n', {}, hang);
  await assert.rejects(failing, { code: 'unreachable' });
  await until(() => hang.mock.callCount() === 3);
});

/** Starts five updates that lose their first attempt, and queues their retries. Only `advance` moves the clock. */
async function queueRetries(t: TestContext, retry: Change, readAgain: () => Promise<null>) {
  const time = mockTime(t);
  const client = createClient({ endpoints: ['http://127.0.0.1:1'] });
  const isRetry = () => performance.now() > 0;
  t.mock.method(client, 'get', async () => (isRetry() ? readAgain() : null));
  t.mock.method(client, 'put', () => Promise.reject(new QuorateError('precondition_failed', 'overtaken')));
  const change: Change = (value, item) => (isRetry() ? retry(value, item) : 'first');
  const codes = Array.from({ length: 5 }, () =>
    client.update('n', change, { timeoutMs: 1_000 }).then(String, (error: QuorateError) => error.code),
  );
  const advance = async (ms: number): Promise<void> => {
    await setImmediate();
    time.advance(ms);
    await setImmediate();
  };
  await advance(1);
  return { advance, codes };
}

const withoutWrite: Readonly<Record<string, Change>> = {
  'leaves the key unchanged': () => undefined,
  throws: () => Promise.reject(new Error('sold out')),
  hangs: never,
};

for (const [what, change] of Object.entries(withoutWrite)) {
  test(`after a change that ${what}, all queued retries start at once`, DEADLINE, async (t) => {
    const read = t.mock.fn<() => Promise<null>>(never);
    read.mock.mockImplementationOnce(async () => null);
    const { advance } = await queueRetries(t, change, read);
    await advance(250);
    assert.equal(read.mock.callCount(), 5);
  });
}

test('a retry that spent most of its time in the queue reports a timeout, not an outage', DEADLINE, async (t) => {
  const response = Promise.withResolvers<null>();
  const { advance, codes } = await queueRetries(t, increment, () => response.promise);
  await advance(990);
  response.reject(new QuorateError('unreachable', 'no response in time'));
  // Only the first retry did not wait. The jitter decides which one that is.
  assert.deepEqual((await Promise.all(codes)).toSorted(), ['timeout', 'timeout', 'timeout', 'timeout', 'unreachable']);
});

test('a retry that spent most of its time in the queue still reports a refusal', DEADLINE, async (t) => {
  const response = Promise.withResolvers<null>();
  const { advance, codes } = await queueRetries(t, increment, () => response.promise);
  await advance(990);
  response.reject(new QuorateError('permission_denied', 'the role was revoked'));
  assert.deepEqual(new Set(await Promise.all(codes)), new Set(['permission_denied']));
});
