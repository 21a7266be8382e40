import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { describe, type TestContext, test } from 'node:test';
import { inspect } from 'node:util';
import * as v from 'valibot';
import { z } from 'zod';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { until } from '../../test/harness/until.ts';
import type { CallOptions } from '../calls/caller.ts';
import { type Client, createClient } from '../client.ts';
import { InvalidValueError } from '../errors.ts';
import { KeyValue } from '../keys/key-value.ts';
import { mockTime } from '../testing/mock-time.ts';
import { type Collection, collection } from './collection.ts';

type Input = { seconds: number; owner?: { name: string } | undefined; label?: string | undefined };
type Output = { seconds: string; owner?: { name: string } | undefined; label: string };

const SECRET = 'hunter2';
const withUnit = (seconds: number): string => `${seconds} s`;

const zodSchema = z.object({
  seconds: z.number().transform(withUnit),
  owner: z.object({ name: z.string().refine((name) => name !== SECRET, `not ${SECRET}`) }).optional(),
  label: z.string().default('none'),
});
const valibotSchema = v.objectAsync({
  seconds: v.pipe(v.number(), v.transform(withUnit)),
  owner: v.optional(v.object({ name: v.pipe(v.string(), v.notValue(SECRET)) })),
  label: v.optional(v.string(), 'none'),
});

async function start(t: TestContext): Promise<Client> {
  return createClient({ endpoints: [(await startTestApi(t)).url] });
}

function invalid(key: string, problem: string, fields: readonly string[] = []): (error: unknown) => true {
  return (error) => {
    assert.ok(error instanceof InvalidValueError);
    assert.deepEqual(
      [error.code, error.key, error.fields, error.message],
      ['invalid_value', key, fields, `the value of '${key}' ${problem}`],
    );
    assert.doesNotMatch(inspect(error, { depth: null }), new RegExp(SECRET));
    return true;
  };
}

const libraries: Record<string, (client: Client) => Collection<Input, Output>> = {
  Zod: (client) => collection(client, 'jobs/', zodSchema),
  Valibot: (client) => collection(client, 'jobs/', valibotSchema),
};

for (const [library, open] of Object.entries(libraries)) {
  describe(library, () => {
    test('the input is stored, and every read transforms it once', async (t) => {
      const client = await start(t);
      const jobs = open(client);
      assert.equal(await jobs.get('a'), null);
      await jobs.put('a', { seconds: 1 });
      assert.deepEqual(await jobs.get('a'), { seconds: '1 s', label: 'none' });
      const doubled = await jobs.update('a', (job) => ({ ...job, seconds: 2 * job!.seconds }));
      assert.deepEqual(doubled, { seconds: '2 s', label: 'none' });
      assert.equal((await client.get('jobs/a'))?.value, '{"seconds":2}');
      assert.deepEqual(await jobs.update('a', () => undefined), doubled);
      assert.equal(await jobs.update('missing', (job) => job ?? undefined), null);
    });

    test('a value is validated as it would be read back, before it is sent', async (t) => {
      const client = await start(t);
      const jobs = open(client);
      const atSeconds = invalid('jobs/a', "does not match the schema at 'seconds'", ['seconds']);
      await assert.rejects(jobs.put('a', { seconds: Number.POSITIVE_INFINITY }), atSeconds);
      await assert.rejects(jobs.put('a', { seconds: 1, toJSON: () => ({}) } as Input), atSeconds);
      await assert.rejects(
        jobs.update('a', () => ({ seconds: Number.NaN })),
        atSeconds,
      );
      for (const value of [undefined, { seconds: 1n }])
        await assert.rejects(jobs.put('a', value as never), invalid('jobs/a', 'cannot be converted to JSON'));
      assert.equal(await client.count(), 0);
    });

    test('an error names the key and the fields, and never the value', async (t) => {
      const client = await start(t);
      const jobs = open(client);
      for (const [value, problem, fields] of [
        [SECRET, 'is not JSON', []],
        [`"${SECRET}"`, 'does not match the schema', []],
        [Uint8Array.of(34, 255, 34), 'is not UTF-8 text', []],
        [
          JSON.stringify({ seconds: SECRET, owner: { name: SECRET } }),
          "does not match the schema at 'seconds', 'owner.name'",
          ['seconds', 'owner.name'],
        ],
      ] as const) {
        await client.put('jobs/a', value);
        for (const read of [
          () => jobs.get('a'),
          () => jobs.entries().next(),
          () => jobs.update('a', () => assert.fail()),
        ])
          await assert.rejects(read, invalid('jobs/a', problem, fields));
      }
    });
  });
}

test('the types are inferred from the schema', () => {
  type IsSame<A, B> = 0 extends 1 & A ? false : [A, B] extends [B, A] ? true : false;
  type IsInferred<C extends Collection<Input, Output>> = [
    IsSame<Parameters<C['put']>[1], Input>,
    IsSame<Parameters<Parameters<C['update']>[1]>[0], Input | null>,
    IsSame<Awaited<ReturnType<C['get']>>, Output | null>,
  ];
  const client = createClient({ endpoints: ['http://127.0.0.1:1'] });
  const [ofZod, ofValibot] = [collection(client, 'a/', zodSchema), collection(client, 'a/', valibotSchema)];
  // The compiler checks these.
  [true, true, true] satisfies IsInferred<typeof ofZod>;
  [true, true, true] satisfies IsInferred<typeof ofValibot>;
  // @ts-expect-error: a type is not a schema.
  assert.throws(() => collection(client, 'a/', { enabled: Boolean }), /the schema is an Object; it must be a Standard/);
});

test('an exception of the schema is an invalid value, and is not quoted', async (t) => {
  const client = await start(t);
  await client.put('urls/a', `"${SECRET}"`);
  const urls = collection(
    client,
    'urls/',
    v.pipe(
      v.string(),
      v.transform((url) => new URL(url)),
    ),
  );
  await assert.rejects(urls.get('a'), invalid('urls/a', 'made the schema throw an exception'));
});

test('an asynchronous Zod transform runs once, and its exception is no unhandled rejection', async (t) => {
  const client = await start(t);
  await client.put('urls/a', `{"url":"${SECRET}"}`);
  const toUrl = t.mock.fn(async (url: string) => new URL(url));
  const urls = collection(client, 'urls/', z.object({ url: z.string().transform(toUrl) }));
  await assert.rejects(urls.get('a'), invalid('urls/a', 'made the schema throw an exception'));
  assert.equal(toUrl.mock.callCount(), 1);
});

test("the calls take the client's options", async (t) => {
  const client = await start(t);
  const counts = collection(client, 'counts/', z.number());
  const { revision } = await counts.put('a', 1, { ifAbsent: true });
  await assert.rejects(counts.put('a', 2, { ifAbsent: true }), { code: 'precondition_failed' });
  await counts.put('a', 3, { ttlSeconds: 600 });
  assert.equal(await counts.update('b', (count) => (count ?? 0) + 1, { ttlSeconds: 600 }), 1);
  assert.equal((await client.leases()).length, 2);
  assert.equal(await counts.get('a', { revision }), 1);
  assert.deepEqual(await Readable.from(counts.entries({ revision })).toArray(), [['a', 1]]);
  await assert.rejects(counts.delete('a', { ifRevision: revision }), { code: 'precondition_failed' });
  assert.equal((await counts.delete('a')).deleted, 1);
});

test('timeoutMs and signal end a call whose schema hangs', { timeout: 10_000 }, async (t) => {
  const client = createClient({ endpoints: ['http://127.0.0.1:1'] });
  const item = new KeyValue('n/a', '1', { createRevision: 1, modRevision: 1, version: 1, lease: null });
  t.mock.method(client, 'get', async (key: string) => (key === item.key ? item : null));
  t.mock.method(client, 'range', () => Readable.from([item]));
  const validate = t.mock.fn(() => new Promise<never>(() => {}));
  const counts = collection<number, number>(client, 'n/', { '~standard': { version: 1, validate } });
  const callAll = (options: CallOptions) => [
    counts.get('a', options),
    counts.put('a', 1, options),
    counts.update('a', () => 1, options),
    counts.update('missing', () => 1, options),
    counts.entries(options).next(),
  ];
  const controller = new AbortController();
  const calls = callAll({ signal: controller.signal });
  await until(() => validate.mock.callCount() === calls.length);
  controller.abort(new Error('stopped'));
  await Promise.all(calls.map((call) => assert.rejects(call, /stopped/)));
  await Promise.all(
    callAll({ timeoutMs: 1 }).map((call) => assert.rejects(call, { code: 'timeout', message: /'n\// })),
  );
});

test('the write gets only the time that the validation has left', async (t) => {
  const client = createClient({ endpoints: ['http://127.0.0.1:1'] });
  const put = t.mock.method(client, 'put', async () => ({ revision: 1, previous: null }));
  const time = mockTime(t);
  const slowSchema = z.number().transform((durationMs) => time.block(durationMs));
  const durations = collection(client, 'n/', slowSchema);
  await durations.put('a', 400, { timeoutMs: 1_000 });
  await assert.rejects(durations.put('a', 1_000, { timeoutMs: 1_000 }), { code: 'timeout' });
  assert.deepEqual(
    put.mock.calls.map((call) => call.arguments[2]?.timeoutMs),
    [600],
  );
});

test('entries yields the names without the prefix, and skips keys that have no name', async (t) => {
  const client = await start(t);
  for (const key of ['n', 'n/', 'n/a', 'n/b/c', 'n/\ufffd', Uint8Array.of(110, 47, 255), 'n0'])
    await client.put(key, '1');
  const entries = await Readable.from(collection(client, 'n/', z.number()).entries({ pageSize: 2 })).toArray();
  assert.deepEqual(
    entries.map(([name]) => name),
    ['a', 'b/c', '\ufffd'],
  );
});

test('a prefix must end in a slash, and a name must be non-empty text', async (t) => {
  const client = await start(t);
  for (const prefix of ['', 'flags']) assert.throws(() => collection(client, prefix, z.number()), /ends in '\/'/);
  const counts = collection(client, 'counts/', z.number());
  for (const name of ['', undefined as never])
    for (const call of [counts.get(name), counts.put(name, 1), counts.update(name, () => 1), counts.delete(name)])
      await assert.rejects(call, { code: 'invalid_request', message: /name/ });
  await assert.rejects(counts.entries({ prefix: 'other/' } as object).next(), /unknown option 'prefix'/);
  await assert.rejects(counts.live({} as never), /'onError' is undefined; it must be a function/);
});
