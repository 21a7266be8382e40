import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { z } from 'zod';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { until } from '../../test/harness/until.ts';
import { createClient } from '../client.ts';
import { type LiveValueOptions, liveValue } from './live-value.ts';
import type { Schema } from './schema.ts';

async function start(t: TestContext) {
  const client = createClient({ endpoints: [(await startTestApi(t)).url] });
  const changes: unknown[] = [];
  const errors: string[] = [];
  const follow = <Value>(schema: Schema<unknown, Value>, options: Partial<LiveValueOptions<Value>> = {}) =>
    liveValue(client, 'app', schema, {
      signal: t.signal,
      onChange: (value) => changes.push(value),
      onError: ({ code, message }) => errors.push(`${code}: ${message}`),
      ...options,
    });
  return { client, follow, changes, errors };
}

test('the last valid value outlasts an invalid one and a deletion, and other keys have no effect', async (t) => {
  const { client, follow, changes, errors } = await start(t);
  await client.put('app', '{}');
  const settings = await follow(z.object({ limit: z.number().default(1) }));
  await client.put('app', '{"limit":"hunter2"}');
  await client.put('app/other', '{"limit":7}');
  await client.delete('app');
  await until(() => errors.length === 2);
  assert.deepEqual([settings.current, changes], [{ limit: 1 }, []]);
  assert.deepEqual(errors, [
    "invalid_value: the value of 'app' does not match the schema at 'limit'",
    "invalid_value: the value of 'app' is missing, because the key does not exist",
  ]);
  for (const limit of [2, 2, 3]) await client.put('app', JSON.stringify({ limit }));
  await until(() => settings.current.limit === 3);
  assert.deepEqual(changes, [{ limit: 2 }, { limit: 3 }]);
});

test('the first read must find a valid value, which can be null', async (t) => {
  const { client, follow, errors } = await start(t);
  const schema = z.number().nullable();
  await assert.rejects(follow(schema), { code: 'invalid_value', message: /does not exist/ });
  await client.put('app', '');
  await assert.rejects(follow(schema), { code: 'invalid_value', message: /is not JSON/ });
  await client.put('app', 'null');
  assert.deepEqual([(await follow(schema)).current, errors], [null, []]);
});

test('a failing onChange is reported, and the updates continue', async (t) => {
  const { client, follow, errors } = await start(t);
  await client.put('app', '1');
  const count = await follow(z.number(), { onChange: () => Promise.reject(new Error('no')) });
  for (const value of ['2', '3']) await client.put('app', value);
  await until(() => errors.length === 2);
  assert.equal(count.current, 3);
  assert.match(errors[0]!, /^callback_failed: onChange of 'app'/);
});

test('the signal ends a first read whose schema never finishes', async (t) => {
  const { client, follow } = await start(t);
  await client.put('app', '1');
  const stop = new AbortController();
  const validate = (): Promise<never> => new Promise(() => stop.abort(new Error('stopped')));
  await assert.rejects(follow({ '~standard': { version: 1, validate } }, { signal: stop.signal }), /stopped/);
});
