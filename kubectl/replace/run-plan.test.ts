import assert from 'node:assert/strict';
import { test } from 'node:test';
import { QuorateError } from '../../client/errors.ts';
import { KubeError } from '../../operator/kube/errors.ts';
import { makePlan } from './plan.ts';
import { type Run, runPlan } from './run-plan.ts';
import { type Changes, claim, down, situationOf, unbound } from './testing/situations.ts';

const TIMEOUT_S = 3;

/** Observes one situation per second, and then repeats the last. The plan is made in the first. */
async function runThrough(names: readonly string[], situations: readonly Changes[], overrides: Partial<Run> = {}) {
  const selection = names.length === 0 ? ({ kind: 'OtherClass' } as const) : ({ kind: 'Named', names } as const);
  const writes: string[] = [];
  const lines: string[] = [];
  let seconds = 0;
  const result = await runPlan(makePlan(situationOf(situations[0]), selection)!, {
    observe: async () => situationOf(situations[seconds] ?? situations.at(-1)),
    pause: async () => assert.ok(++seconds < 100, 'the run does not end'),
    nowMs: () => 1000 * seconds,
    report: (line) => lines.push(line),
    timeoutMs: 1000 * TIMEOUT_S,
    signal: new AbortController().signal,
    ...overrides,
    send: async (write) => {
      writes.push('member' in write ? `${write.kind} ${write.member}` : write.kind);
      return overrides.send?.(write) ?? null;
    },
  });
  return { ...result, writes, lines, seconds };
}

test('an interruption during an observation prevents the next write', async () => {
  const interruption = new AbortController();
  const observe = async () => {
    interruption.abort();
    return situationOf();
  };
  const { end, writes } = await runThrough(['db-1'], [{}], { observe, signal: interruption.signal });
  assert.deepEqual([end.kind, writes], ['Interrupted', []]);
});

test('after a write with an unknown outcome, no other member is touched', async () => {
  const spec = { replicas: 5 };
  const send = () => Promise.reject(new KubeError('Timeout', 'no response'));
  const { writes } = await runThrough(['db-1', 'db-2'], [{ spec }, { spec, instances: { 2: down(2) } }], { send });
  assert.deepEqual(writes, ['DeleteClaim db-1']);
});

test('a transient error is retried until the timeout, any other stops the run, and a bug is thrown', async () => {
  const failingWith = (error: Error) => runThrough(['db-0'], [{}], { send: () => Promise.reject(error) });
  for (const [error, attempts] of [
    [new KubeError('Conflict', 'changed'), TIMEOUT_S + 1],
    [new QuorateError('transfer_failed', 'too slow'), TIMEOUT_S + 1],
    [new KubeError('Forbidden', 'denied'), 1],
    [new QuorateError('permission_denied', 'denied'), 1],
  ] as const) {
    const { end, writes } = await failingWith(error);
    assert.deepEqual([end.kind, writes.length], ['Stopped', attempts], error.message);
  }
  await assert.rejects(failingWith(new TypeError('bug')), TypeError);
});

test('each member gets the full timeout', async () => {
  const first = { instances: { 1: claim(1, { uid: 'new' }) } };
  const { replaced, seconds } = await runThrough(['db-1', 'db-2'], [{}, {}, first]);
  assert.deepEqual([replaced, seconds], [['db-1'], 2 + TIMEOUT_S]);
});

test("a run without members waits for a voter's volume, and shows each cause once", async () => {
  const spec = { storage: { storageClassName: 'standard' } };
  const settled = { spec, template: { className: 'standard' } };
  const plan = { action: 'Wait', subject: '', reason: 'no volume', blockers: [], since: '' };
  const stuck = { ...settled, status: { plan }, instances: { 1: unbound(1, 'standard') } };
  const stopped = await runThrough([], [stuck]);
  assert.deepEqual([stopped.end.kind, stopped.successor?.name, stopped.writes], ['Stopped', 'db-1', []]);
  assert.deepEqual(
    stopped.lines.map((line) => line.includes(plan.reason)),
    [false, true],
  );
  const done = await runThrough([], [stuck, settled]);
  assert.deepEqual([done.end.kind, done.successor], ['Done', null]);
});
