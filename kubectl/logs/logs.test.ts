import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KubeError } from '../../operator/kube/errors.ts';
import { compareTimes, concerns, formatLogLine, type LogLine, parseLogLine } from './log-line.ts';
import { mergeSorted } from './merge.ts';
import { type TailedPod, tailPods } from './tail.ts';

test('timestamps sort correctly regardless of omitted trailing zeros', () => {
  const times = [
    '2026-01-02T03:04:05Z',
    '2026-01-02T03:04:05.000000001Z',
    '2026-01-02T03:04:05.1Z',
    '2026-01-02T03:04:06Z',
  ];
  assert.deepEqual([...times].reverse().sort(compareTimes), times);
});

test('a JSON line is shown with its fields, and any other line is shown unchanged', () => {
  const ours = parseLogLine(
    'db-0',
    '2026-01-02T03:04:05.6Z {"level":"info","time":"t","member":"db-0","event":"e","to":3,"why":"a b"}',
  );
  assert.equal(formatLogLine(ours, 6), '2026-01-02 03:04:05.600  db-0    INFO  e to=3 why="a b"');
  assert.equal(
    formatLogLine(parseLogLine('db-0', '2026-01-02T03:04:05Z {no json'), 4),
    '2026-01-02 03:04:05.000  db-0  {no json',
  );
});

test('operator lines about other clusters are omitted', () => {
  const about = (cluster: string): LogLine =>
    parseLogLine('o', `t {"level":"info","event":"act","cluster":"${cluster}"}`);
  assert.ok(concerns(about('apps/db'), 'apps/db') && !concerns(about('apps/db2'), 'apps/db'));
  assert.ok(concerns(parseLogLine('o', 't {"level":"info","event":"leading"}'), 'apps/db'));
});

async function* each<T>(...items: readonly T[]): AsyncGenerator<T> {
  yield* items;
}

test('streams are merged, and closed when the reader stops', async () => {
  const merged: number[] = [];
  for await (const item of mergeSorted([each(1, 4), each(2, 3, 5), each<number>()], (a, b) => a - b)) merged.push(item);
  assert.deepEqual(merged, [1, 2, 3, 4, 5]);
  let isClosed = false;
  async function* endless(): AsyncGenerator<number> {
    try {
      for (let number = 0; ; number++) yield number;
    } finally {
      isClosed = true;
    }
  }
  for await (const _ of mergeSorted([endless()], (a, b) => a - b)) break;
  assert.ok(isClosed);
});

test('a pod that starts later is also followed, and a repeated line is shown once', async () => {
  const ending = new AbortController();
  const shown: string[] = [];
  const runs: readonly TailedPod[] = [
    { name: 'db-0', run: 'first', isRunning: false },
    { name: 'db-0', run: 'second', isRunning: true },
  ];
  let looks = 0;
  await tailPods(
    {
      pods: async () => runs.slice(0, ++looks),
      read: ({ run }, since) => {
        if (run === 'first')
          return each(parseLogLine('db-0', '2026-01-02T03:04:06Z b'), parseLogLine('db-0', '2026-01-02T03:04:07Z c'));
        assert.equal(since, '2026-01-02T03:04:07Z');
        return each(parseLogLine('db-0', '2026-01-02T03:04:07Z c'), parseLogLine('db-0', '2026-01-02T03:04:08Z d'));
      },
      show: (lines) => {
        shown.push(...lines.map(({ text }) => text));
        if (shown.includes('d')) ending.abort();
      },
      refused: () => assert.fail('nothing is refused'),
      lost: () => assert.fail('nothing is lost'),
      resyncMs: 1,
    },
    ending.signal,
  );
  assert.deepEqual(shown, ['b', 'c', 'd']);
});

test('a log that ends is reopened only if its container is still running', async () => {
  const ending = new AbortController();
  const shown: string[] = [];
  const reads = { cut: 0, over: 0 };
  const reported: string[] = [];
  let looks = 0;
  await tailPods(
    {
      pods: async () => {
        if (++looks === 2) throw new KubeError('Unreachable', 'no answer');
        return [
          { name: 'db-0', run: 'cut', isRunning: true },
          { name: 'db-1', run: 'over', isRunning: false },
        ];
      },
      read: ({ name, run }) => {
        const count = ++reads[run as keyof typeof reads];
        return each(parseLogLine(name, `2026-01-02T03:04:0${count}Z ${run} ${count}`));
      },
      show: (lines) => {
        shown.push(...lines.map(({ text }) => text));
        if (reads.cut === 2) ending.abort();
      },
      refused: () => assert.fail('nothing is refused'),
      lost: ({ message }) => reported.push(message),
      resyncMs: 1,
    },
    ending.signal,
  );
  assert.deepEqual([shown.toSorted(), reported], [['cut 1', 'cut 2', 'over 1'], ['no answer']]);
});
