import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { systemClock } from '../../platform/runtime/clock.ts';
import fc from '../../test/fast-check.ts';
import { ManualClock } from '../../test/harness/manual-clock.ts';
import type { Client } from './client.ts';
import { type ApplyProgress, Scheduler, type WorkClass } from './scheduler.ts';
import { testAdmission, testClient } from './testing/test-admission.ts';

const CLASSES = [
  'input',
  'bulkInput',
  'watchEvents',
  'watchCatchUp',
  'smallReads',
  'expensiveRequests',
  'background',
] as const;
const UP_TO_DATE: ApplyProgress = { batchAgeMs: () => 0, isLagging: () => false };

function setUp(progress: Partial<ApplyProgress> = {}) {
  const clock = new ManualClock();
  const admission = testAdmission({}, clock);
  const scheduler = new Scheduler(clock, admission.clients.internal, { ...UP_TO_DATE, ...progress });
  const client = testClient(admission);
  /** Keeps the class busy with jobs of the given duration, and counts their time. */
  const flood = (workClass: WorkClass, jobMs: number, from: Client = client): { spentMs: number } => {
    const total = { spentMs: 0 };
    const job = (): void => {
      clock.sleepThrough(jobMs);
      total.spentMs += jobMs;
      scheduler.defer(workClass, from, job);
    };
    scheduler.defer(workClass, from, job);
    return total;
  };
  /** Ends an iteration of the event loop, and returns the duration of its round. */
  const iterate = (): number => {
    const startedMs = clock.nowMs();
    clock.runSoon();
    return clock.nowMs() - startedMs;
  };
  return { clock, admission, scheduler, client, flood, iterate };
}

test('all classes together stay within the budget of an iteration, and none starves', async () => {
  const durations = fc.array(fc.integer({ min: 1, max: 20 }), { minLength: CLASSES.length, maxLength: CLASSES.length });
  await fc.assert(
    fc.property(durations, (jobsMs) => {
      const { clock, scheduler, client, flood, iterate } = setUp();
      const totals = CLASSES.map((workClass, n) => flood(workClass, jobsMs[n]!));
      for (let iteration = 0; iteration < 50; iteration += 1) {
        const startedMs = clock.nowMs();
        while (scheduler.admits(client)) clock.sleepThrough(1);
        iterate();
        assert.ok(clock.nowMs() - startedMs < 30 + Math.max(...jobsMs));
      }
      const jobCounts = totals.map(({ spentMs }, n) => spentMs / jobsMs[n]!);
      assert.ok(Math.min(...jobCounts) >= 7, `${jobCounts}`);
    }),
  );
});

test('new input and new watch events share the time for work that runs at once', () => {
  const { clock, scheduler, client, iterate } = setUp();
  let sent = 0;
  assert.ok(scheduler.admits(client));
  clock.sleepThrough(10);
  for (let n = 0; n < 10; n += 1) {
    scheduler.run('watchEvents', client, () => {
      clock.sleepThrough(1);
      sent += 1;
    });
  }
  assert.deepEqual([sent, scheduler.admits(client)], [5, false]);
  iterate();
  assert.deepEqual([sent, scheduler.admits(client)], [10, true]);
});

test('light use schedules one callback per iteration, and an idle member none', (t) => {
  const { clock, scheduler, client, iterate } = setUp();
  const soon = t.mock.method(clock, 'soon');
  for (let n = 0; n < 100; n += 1) {
    scheduler.admits(client);
    scheduler.run('watchEvents', client, () => {});
  }
  iterate();
  iterate();
  assert.deepEqual([soon.mock.callCount(), clock.delaysMs], [1, []]);
});

for (const workClass of ['input', 'watchEvents'] as const) {
  test(`${workClass} gets three times the share of bulk input, and hosts share a class equally`, () => {
    const { admission, flood, iterate } = setUp();
    const bulk = flood('bulkInput', 0.25);
    const many = [1, 2, 3, 4].map(() => flood(workClass, 0.25, testClient(admission)));
    const one = flood(workClass, 0.25, testClient(admission, '127.0.0.2'));
    for (let n = 0; n < 100; n += 1) iterate();
    assert.ok(Math.abs(one.spentMs - many.reduce((sum, { spentMs }) => sum + spentMs, 0)) <= 1);
    assert.equal(Math.round((2 * one.spentMs) / bulk.spentMs), 3);
  });
}

for (const [jobMs, skipped] of [
  [20, 0],
  [100, 4],
  [60_000, 8],
] as const) {
  test(`after a watch job of ${jobMs} ms, only its own class sits out, for ${skipped} iterations`, () => {
    const { scheduler, client, flood, iterate } = setUp();
    flood('watchEvents', jobMs);
    iterate();
    let hasRead = false;
    scheduler.defer('smallReads', client, () => {
      hasRead = true;
    });
    let count = 0;
    while (iterate() === 0) count += 1;
    assert.deepEqual([count, hasRead], [skipped, true]);
  });
}

test('input runs in every round, however long its jobs take', () => {
  const { flood, iterate } = setUp();
  flood('input', 200);
  assert.deepEqual([iterate(), iterate(), iterate()], [200, 200, 200]);
});

test('a round ends although the clock stands still', () => {
  const { flood, iterate } = setUp();
  flood('watchCatchUp', 0);
  assert.equal(iterate(), 0);
});

for (const workClass of ['input', 'bulkInput'] as const) {
  test(`the promises of a job of ${workClass} count toward the round's time`, async () => {
    let nowMs = 0;
    const client = testClient(testAdmission());
    const scheduler = new Scheduler({ ...systemClock, nowMs: () => nowMs }, client, UP_TO_DATE);
    for (let n = 0; n < 100; n += 1) {
      void new Promise<void>((resolve) => scheduler.defer(workClass, client, resolve)).then(() => (nowMs += 1));
    }
    await setImmediate();
    const beforeMs = nowMs;
    await setImmediate();
    assert.equal(nowMs - beforeMs, 15);
  });
}

for (const [when, progress, paused] of [
  ['a batch is slow', { batchAgeMs: () => 101 }, ['bulkInput', 'smallReads', 'expensiveRequests']],
  ['the member lags', { isLagging: () => true }, ['bulkInput', 'expensiveRequests']],
] as const) {
  test(`while ${when}, ${paused.join(', ')} pause for five steps between their rounds`, () => {
    const { clock, scheduler, client } = setUp(progress);
    for (const round of [0, 1]) {
      const waiting = new Set<WorkClass>(CLASSES);
      for (const workClass of CLASSES) scheduler.defer(workClass, client, () => void waiting.delete(workClass));
      // However long an iteration takes, it is one step.
      for (let step = 0; step < 5; step += 1) {
        clock.runSoon();
        assert.deepEqual([[...waiting], clock.delaysMs], [paused, [20]], `round ${round}, step ${step}`);
        clock.sleepThrough(1000);
        clock.advance(0);
      }
      assert.equal(waiting.size, 0);
    }
  });
}

test('a pause ends early when the member has caught up', () => {
  let isLagging = true;
  const { clock, scheduler, client } = setUp({ isLagging: () => isLagging });
  let ranMs = 0;
  scheduler.defer('bulkInput', client, () => {
    ranMs = clock.nowMs();
  });
  clock.advance(30);
  isLagging = false;
  clock.advance(100);
  assert.equal(ranMs, 40);
});

test('new input does not overtake queued input', () => {
  const { clock, admission, scheduler, iterate } = setUp();
  const served: number[] = [];
  const arrivals = Array.from({ length: 200 }, (_, n) => n);
  for (const n of arrivals) {
    const client = testClient(admission);
    const job = (): void => {
      clock.sleepThrough(1);
      served.push(n);
    };
    if (scheduler.admits(client)) job();
    else scheduler.defer('input', client, job);
    if (n % 40 === 39) iterate();
  }
  while (iterate() > 0);
  assert.deepEqual(served, arrivals);
});

for (const [when, progress] of [
  ['a batch is slow', { batchAgeMs: () => 101 }],
  ['the member lags', { isLagging: () => true }],
] as const) {
  test(`while ${when}, a paused heavy client delays neither the new nor the queued input of a light client`, () => {
    const { clock, admission, scheduler, client: heavy, iterate } = setUp(progress);
    const light = testClient(admission);
    const served: string[] = [];
    admission.begin(heavy, 'Put').hold(1 << 19);
    assert.ok(!scheduler.admits(heavy));
    scheduler.defer('input', heavy, () => served.push('heavy'));
    assert.ok(scheduler.admits(light));
    scheduler.defer('input', light, () => served.push('light'));
    iterate();
    assert.deepEqual(served, ['light']);
    clock.advance(100);
    assert.deepEqual(served, ['light', 'heavy']);
  });
}

test('a burst of connections gets half of the time, until an iteration accepts none', () => {
  const { clock, scheduler, flood, iterate } = setUp();
  const input = flood('input', 1);
  while (clock.nowMs() < 3000) {
    scheduler.recordAccept();
    clock.sleepThrough(0.1);
    iterate();
  }
  assert.equal((input.spentMs / clock.nowMs()).toFixed(1), '0.5');
  iterate();
  assert.deepEqual([iterate(), iterate(), iterate()], [15, 15, 15]);
});

test('an iteration that only accepts a connection schedules one callback, although input is queued', (t) => {
  const { clock, scheduler, flood, iterate } = setUp();
  scheduler.recordAccept();
  flood('input', 1);
  clock.sleepThrough(15);
  const soon = t.mock.method(clock, 'soon');
  assert.deepEqual([iterate(), soon.mock.callCount()], [0, 1]);
});

test('background work rests for three times its work, and at most 200 ms', async () => {
  const { clock, scheduler } = setUp();
  const rest = scheduler.throttle();
  for (const [workMs, restMs] of [
    [10, 30],
    [5000, 200],
  ] as const) {
    clock.sleepThrough(workMs);
    const resting = rest();
    assert.deepEqual(clock.delaysMs, [restMs]);
    clock.advance(restMs);
    await resting;
  }
});
