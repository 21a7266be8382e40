import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { Scenario } from '../testing/scenario.ts';
import { collection } from './collection.ts';

const anyValue = { '~standard': { version: 1, validate: (value: unknown) => ({ value }) } } as const;

/** Makes three changes, whose calls of `onChange` run until the test finishes them. */
async function startOverlapping(t: TestContext) {
  const scenario = await Scenario.start(t);
  const settings = collection(scenario.direct, 'settings/', anyValue);
  const shutdown = new AbortController();
  const calls: (PromiseWithResolvers<void> & { names: string[] })[] = [];
  const effects: unknown[] = [];
  await settings.live({
    signal: AbortSignal.any([shutdown.signal, t.signal]),
    onError: () => {},
    async onChange(values, names) {
      const host = values.get('host');
      const call = { ...Promise.withResolvers<void>(), names: [...names] };
      calls.push(call);
      await call.promise.finally(() => effects.push(host));
    },
  });
  const change = async (host: string): Promise<void> => {
    const { length } = calls;
    await settings.put('host', host);
    await scenario.passUntil(() => calls.length > length);
  };
  const finish = async (...positions: number[]): Promise<void> => {
    for (const at of positions) {
      calls[at]!.resolve();
      await scenario.settle();
    }
  };
  for (const host of ['a', 'b', 'c']) await change(host);
  return { scenario, calls, effects, change, finish, shutdown };
}

test('calls that finish in order need no further call', async (t) => {
  const { calls, finish } = await startOverlapping(t);
  await finish(0, 1, 2);
  assert.deepEqual(
    calls.map(({ names }) => names),
    [['host'], ['host'], ['host']],
  );
});

for (const order of [
  [0, 2, 1],
  [1, 0, 2],
  [1, 2, 0],
  [2, 0, 1],
  [2, 1, 0],
] as const) {
  test(`calls that finish in the order ${order} get one more, when none is running`, async (t) => {
    const { calls, effects, finish } = await startOverlapping(t);
    await finish(order[0], order[1]);
    assert.equal(calls.length, 3);
    await finish(order[2], 3);
    assert.deepEqual([calls.length, calls[3]!.names, effects.at(-1)], [4, [], 'c']);
  });
}

test('a change can overtake the additional call too', async (t) => {
  const { calls, effects, change, finish } = await startOverlapping(t);
  await finish(2, 1, 0);
  await change('d');
  await finish(4, 3, 5);
  assert.deepEqual([calls.length, effects.slice(-3)], [6, ['d', 'c', 'd']]);
});

test('a late call that fails may also have applied its value', async (t) => {
  const { scenario, calls, finish } = await startOverlapping(t);
  await finish(1, 2);
  calls[0]!.reject(new Error('a bug'));
  await scenario.settle();
  assert.equal(calls.length, 4);
});

test('no call starts after the signal is aborted', async (t) => {
  const { calls, finish, shutdown } = await startOverlapping(t);
  await finish(2, 1);
  shutdown.abort();
  await finish(0);
  assert.equal(calls.length, 3);
});
