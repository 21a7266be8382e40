import assert from 'node:assert/strict';
import { test } from 'node:test';
import { medianOutcome, table } from './table.ts';

test('each figure has a ratio, above 1 if Quorate is better, and a failure has its own row', () => {
  const quorate = {
    figures: [
      { what: 'keys written', value: 3000, unit: '/s' },
      { what: 'CPU time', value: 20, unit: 'µs' },
    ],
    failure: 'a member exited',
  } as const;
  const etcd = {
    figures: [
      { what: 'keys written', value: 1500, unit: '/s' },
      { what: 'CPU time', value: 10, unit: 'µs' },
      { what: 'memory', value: 0.5, unit: 'MiB' },
    ],
    failure: null,
  } as const;
  assert.deepEqual(
    table([{ load: 'fill', quorate, etcd }])
      .split('\n')
      .slice(2),
    [
      '| fill | keys written | 3,000/s | 1,500/s | **2.00** |',
      '|  | CPU time | 20 µs | 10 µs | **0.50** |',
      '|  | memory | – | 0.50 MiB | – |',
      '|  | **failed** | a member exited |  |  |',
    ],
  );
});

test('several rounds report the median, and a failure in any round', () => {
  const round = (value: number, failure: string | null = null) => ({
    figures: [{ what: 'time', value, unit: 's' as const }],
    failure,
  });
  assert.deepEqual(medianOutcome([round(9), round(1, 'a member exited'), round(2)]), round(2, 'a member exited'));
});
