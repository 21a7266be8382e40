import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { z } from 'zod';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { until } from '../../test/harness/until.ts';
import { createClient } from '../client.ts';
import type { QuorateError } from '../errors.ts';
import { operation } from '../keys/transaction.ts';
import { rejectLogin, SwitchedLink } from '../testing/switched-link.ts';
import { collection } from './collection.ts';
import type { LiveOptions } from './live.ts';
import type { Schema } from './schema.ts';

/** A collection of numbers under `n/`. Its schema counts the validations, and waits for `beforeValidation`. */
async function start(t: TestContext, beforeValidation: (value: unknown) => unknown = () => {}) {
  const api = await startTestApi(t, { limits: { maxTxnOperations: 10_000 } });
  const link = new SwitchedLink(api.url);
  const validate = t.mock.fn(async (value: unknown) => {
    await beforeValidation(value);
    return z.number()['~standard'].validate(value);
  });
  const schema: Schema<number, number> = { '~standard': { version: 1, validate } };
  const changes: string[][] = [];
  const errors: QuorateError[] = [];
  const live = (options: Partial<LiveOptions<number>> = {}) =>
    collection(link.client, 'n/', schema).live({
      signal: t.signal,
      onChange: (_, names) => changes.push([...names].sort()),
      onError: (error) => errors.push(error),
      ...options,
    });
  const validationCount = () => validate.mock.callCount();
  return { api, link, writer: createClient({ endpoints: [api.url] }), live, changes, errors, validationCount };
}

test('an invalid value keeps the last valid one, or stays absent, and is reported once', async (t) => {
  const { writer, live, changes, errors } = await start(t);
  await writer.txn({ then: [operation.put('n/a', '1'), operation.put('n/b', 'true'), operation.put('n/', '')] });
  const values = await live();
  assert.deepEqual([[...values], changes], [[['a', 1]], []]);
  await writer.put('n/a', '{');
  await writer.delete('n/b');
  await writer.put('n/c', '3');
  await until(() => changes.length === 1);
  assert.deepEqual(Object.fromEntries(values), { a: 1, c: 3 });
  await writer.delete('n/a');
  await until(() => changes.length === 2);
  assert.deepEqual([Object.fromEntries(values), changes], [{ c: 3 }, [['c'], ['a']]]);
  assert.deepEqual(
    errors.map(({ code, message }) => `${code}: ${message}`),
    ["invalid_value: the value of 'n/b' does not match the schema", "invalid_value: the value of 'n/a' is not JSON"],
  );
});

test('a revision appears at once, also while its validation waits', async (t) => {
  const slow = Promise.withResolvers<void>();
  const { writer, live, changes, validationCount } = await start(t, (value) => value === 3 && slow.promise);
  await writer.put('n/a', '1');
  const values = await live();
  await writer.txn({ then: [operation.delete('n/a'), operation.put('n/b', '2'), operation.put('n/c', '3')] });
  await writer.put('n/c', '4');
  await until(() => validationCount() === 3);
  assert.deepEqual(Object.fromEntries(values), { a: 1 });
  slow.resolve();
  await until(() => changes.length === 2);
  assert.deepEqual([Object.fromEntries(values), changes], [{ b: 2, c: 4 }, [['a', 'b', 'c'], ['c']]]);
});

test('a change costs one validation, also with 10,000 keys', async (t) => {
  const { writer, live, changes, validationCount } = await start(t);
  for (let batch = 0; batch < 10; batch++)
    await writer.txn({ then: Array.from({ length: 1_000 }, (_, at) => operation.put(`n/${batch}-${at}`, '0')) });
  const values = await live();
  await writer.put('n/7-7', '1');
  await until(() => changes.length === 1);
  assert.deepEqual([values.size, values.get('7-7'), validationCount()], [10_000, 1, 10_001]);
});

test('after an outage and a compaction, only the differences are validated and reported', async (t) => {
  const { api, link, writer, live, changes, errors, validationCount } = await start(t);
  for (const [name, value] of Object.entries({ same: 1, invalid: true, changed: 1, deleted: 1 }))
    await writer.put(`n/${name}`, String(value));
  const values = await live();
  link.switchTo(null);
  await writer.put('n/changed', '2');
  await writer.delete('n/deleted');
  await writer.compact((await writer.put('other', '')).revision);
  link.switchTo(api.url);
  await until(() => changes.length === 1);
  assert.deepEqual([Object.fromEntries(values), changes], [{ same: 1, changed: 2 }, [['changed', 'deleted']]]);
  assert.deepEqual([errors.length, validationCount()], [1, 5]);
});

test('a restored cluster can have another value at the same revision', async (t) => {
  const { link, writer, live } = await start(t);
  const restored = await startTestApi(t);
  await restored.put('/v1/kv/n/a', '2');
  await writer.put('n/a', '1');
  await writer.put('n/b', '1');
  const values = await live();
  link.switchTo(restored.url);
  await until(() => values.size === 1);
  assert.equal(values.get('a'), 2);
});

test('a rejected login ends the updates with its own code, or fails the first read', async (t) => {
  const { link, writer, live, errors } = await start(t);
  await writer.put('n/a', '1');
  const values = await live();
  link.switchTo(rejectLogin);
  await until(() => errors.length > 0);
  await assert.rejects(live(), { code: 'unauthenticated' });
  assert.deepEqual([errors.map(({ code }) => code), values.get('a')], [['unauthenticated'], 1]);
});

test('a failing onChange is reported, and the updates continue', async (t) => {
  const { writer, live, errors } = await start(t);
  const cause = new Error('a bug');
  const values = await live({ onChange: () => Promise.reject(cause) });
  for (const value of ['1', '2']) await writer.put('n/a', value);
  await until(() => errors.length === 2);
  assert.deepEqual([values.get('a'), errors[0]?.code, errors[0]?.cause], [2, 'callback_failed', cause]);
});

test('an abort closes the watch without an error, also during a hung validation', async (t) => {
  const { api, writer, live, errors, validationCount } = await start(t, () => new Promise(() => {}));
  const controller = new AbortController();
  await live({ signal: controller.signal });
  await writer.put('n/a', '1');
  const starting = live({ signal: controller.signal });
  await until(() => validationCount() === 2);
  controller.abort(new Error('stopped'));
  await assert.rejects(starting, /stopped/);
  await assert.rejects(live({ signal: controller.signal }), /stopped/);
  await until(() => api.member.watchesOpen === 0);
  assert.deepEqual(errors, []);
});

test('the keys of locks and elections are not values, but a registration that is named after its lease is', async (t) => {
  const { writer, live, changes, errors } = await start(t);
  const { id: lease } = await writer.grantLease(60);
  const hexadecimal = BigInt(lease).toString(16);
  await writer.put('n/job', '1');
  await writer.put(`n/job/${lease}`, '', { lease });
  await writer.put(`n/${hexadecimal}`, '', { lease });
  await writer.put(`n/moved/${lease}`, '2');
  const values = await live();
  await writer.put(`n/leader/${hexadecimal}`, '3', { lease });
  await writer.put(`n/moved/${lease}`, '2', { lease });
  await writer.put(`n/${lease}`, '4', { lease });
  await until(() => values.has(lease));
  assert.deepEqual([changes, errors], [[[`moved/${lease}`], [lease]], []]);
  const expected = { job: 1, [lease]: 4 };
  assert.deepEqual(Object.fromEntries(values), expected);
  assert.deepEqual(Object.fromEntries(await Array.fromAsync(collection(writer, 'n/', z.number()).entries())), expected);
});
