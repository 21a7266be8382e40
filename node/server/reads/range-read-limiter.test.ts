import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { ManualClock } from '../../../test/harness/manual-clock.ts';
import { RangeReadLimiter } from './range-read-limiter.ts';

const MIB = 1 << 20;

/** Starts reads with a given result size, which the test completes. */
function readers(clock: ManualClock, mayHoldMore = () => true) {
  const turns = new RangeReadLimiter(clock, mayHoldMore);
  const begun: number[] = [];
  const ends: (() => void)[] = [];
  const read = (n: number, bytes: number, deadlineMs = Number.MAX_SAFE_INTEGER): Promise<number> => {
    const { promise, resolve } = Promise.withResolvers<number>();
    ends[n] = () => resolve(bytes);
    const begin = (): Promise<number> => {
      begun.push(n);
      return promise;
    };
    return turns.run(begin, (size) => size, deadlineMs);
  };
  return { begun, read, end: (n: number) => ends[n]!() };
}

test('large reads run a few at a time, in order, and yield to the event loop', async () => {
  const clock = new ManualClock();
  const { begun, read, end } = readers(clock);
  const results = Array.from({ length: 40 }, (_, n) => read(n, 20 * MIB));
  assert.equal(begun.length, 16);
  for (let n = 0; n < 16; n += 1) end(n);
  await setImmediate();
  assert.equal(begun.length, 16, 'completed results are sent first');
  clock.advance(0);
  assert.equal(begun.length, 17, 'reads of this size run one at a time');
  for (let n = 16; n < 40; n += 1) {
    end(n);
    await setImmediate();
    clock.advance(0);
  }
  assert.deepEqual(
    begun,
    Array.from({ length: 40 }, (_, n) => n),
  );
  assert.equal((await Promise.all(results)).length, 40);
});

test('small reads follow each other immediately', async () => {
  const clock = new ManualClock();
  const { begun, read, end } = readers(clock);
  for (let n = 0; n < 40; n += 1) void read(n, 100);
  for (let n = 0; n < 40; n += 1) {
    end(n);
    await setImmediate();
  }
  assert.equal(begun.length, 40);
});

test('a read that cannot start in time is rejected, even while others hang', async () => {
  const clock = new ManualClock();
  const { begun, read } = readers(clock);
  for (let n = 0; n < 16; n += 1) void read(n, 1);
  const late = read(16, 1, 50);
  void read(17, 1, 5000);
  const refused = assert.rejects(late, { code: 'overloaded' });
  clock.advance(50);
  await refused;
  assert.equal(begun.length, 16);
});

test('a failed read frees its slot', async () => {
  const turns = new RangeReadLimiter(new ManualClock(), () => true);
  const fail = (): Promise<number> => Promise.reject(new Error('no'));
  for (let n = 0; n < 40; n += 1) await assert.rejects(turns.run(fail, Number, 1), /no/);
});

test('a read whose caller is gone is skipped', async () => {
  const clock = new ManualClock();
  const turns = new RangeReadLimiter(clock, () => true);
  const first = Promise.withResolvers<number>();
  for (let n = 0; n < 16; n += 1)
    void turns.run(
      () => first.promise,
      (size) => size,
      1000,
    );
  const given: string[] = [];
  const ask = (name: string, isWanted: boolean) =>
    turns.run(
      async () => given.push(name),
      () => 0,
      1000,
      () => isWanted,
    );
  const left = assert.rejects(ask('left', false), { code: 'overloaded' });
  const waiting = ask('waiting', true);
  first.resolve(0);
  await Promise.all([left, waiting]);
  assert.deepEqual(given, ['waiting']);
});

test('a read with an unlimited deadline is not rejected by a timer overflow', () => {
  const delays: number[] = [];
  const clock = Object.assign(new ManualClock(), {
    after: (delayMs: number) => {
      delays.push(delayMs);
      return { cancel: () => undefined };
    },
  });
  const { read } = readers(clock);
  for (let n = 0; n < 17; n += 1) void read(n, 1, Number.POSITIVE_INFINITY);
  assert.deepEqual(delays, [2 ** 31 - 1]);
});

test('reads wait while the response budget is exhausted', async () => {
  const clock = new ManualClock();
  let mayHoldMore = true;
  const { begun, read, end } = readers(clock, () => mayHoldMore);
  void read(0, 20 * MIB);
  mayHoldMore = false;
  void read(1, 1);
  end(0);
  await setImmediate();
  clock.advance(1000);
  assert.deepEqual(begun, [0]);
  mayHoldMore = true;
  clock.advance(1000);
  assert.deepEqual(begun, [0, 1]);
});
