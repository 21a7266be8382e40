import assert from 'node:assert/strict';
import { test } from 'node:test';
import { systemClock } from '../../platform/runtime/clock.ts';
import type { Log } from '../../platform/runtime/log.ts';
import type { ClientRequest } from '../admission/client-request.ts';
import { testAdmission, testClient } from '../admission/testing/test-admission.ts';
import { silentObserver } from '../server/api/observer.ts';
import { ANONYMOUS } from '../store/cluster/auth/proposer.ts';
import type { Command, Put } from '../store/types.ts';
import { logSlowRequests, withSlowApplyLog } from './slow-log.ts';

const range = { key: Buffer.from('jobs/'), rangeEnd: Buffer.from('jobs0') };

function setUp(thresholdMs: number) {
  let nowMs = 0;
  const admission = testAdmission({}, { ...systemClock, nowMs: () => nowMs });
  const lines: unknown[] = [];
  logSlowRequests(admission, thresholdMs, (_level, _event, fields) => lines.push(fields));
  const run = (method: string, durationMs: number, fields: Partial<ClientRequest> = {}): void => {
    const request = Object.assign(admission.begin(testClient(admission), method), fields);
    nowMs += durationMs;
    request.end('OK');
  };
  return { lines, run };
}

test('an expensive request is logged even after a flood of cheap slow ones', () => {
  const { lines, run } = setUp(300);
  for (let n = 0; n < 50; n++) run('/KV/Range', 300);
  run('/KV/Range', 400, { range, user: 'ann\n', queuedMs: 7, rowsScanned: 9000, requestBytes: 14, responseBytes: 80 });
  assert.deepEqual(lines.slice(10), [
    {
      client: '127.0.0.1:50000',
      user: 'ann\\x0a',
      method: 'KV/Range',
      key: 'jobs/',
      range_end: 'jobs0',
      duration_ms: 400,
      queued_ms: 7,
      rows_scanned: 9000,
      request_bytes: 14,
      response_bytes: 80,
      outcome: 'OK',
    },
  ]);
});

test('fast requests, watches and locks are not logged, and 0 disables the log', () => {
  const [on, off] = [setUp(300), setUp(0)];
  on.run('/KV/Range', 299);
  on.run('/Watch/Watch', 5000, { isStream: true });
  on.run('/v3lockpb.Lock/Lock', 5000);
  off.run('/KV/Range', 5000);
  assert.deepEqual([...on.lines, ...off.lines], []);
});

test('a slow batch is described by its first range, without values', () => {
  const lines: unknown[] = [];
  const log: Log = (_level, _event, fields) => lines.push(fields);
  const observer = withSlowApplyLog({ ...silentObserver, log }, 100, systemClock);
  const put: Put = {
    kind: 'Put',
    key: Buffer.from('a'),
    value: Buffer.from('secret'),
    lease: 0n,
    returnPrevious: false,
  };
  const commands: Command[] = [
    put,
    {
      kind: 'Txn',
      compares: [],
      success: [put, { kind: 'DeleteRange', ...range, returnPrevious: false }],
      failure: [],
    },
  ];
  const entries = commands.map((command, at) => ({
    index: 7 + at,
    term: 1,
    isConfiguration: false,
    proposal: { origin: 1, sequence: at, timeMs: 0, idempotency: null, proposer: ANONYMOUS, user: 'ann', command },
  }));
  observer.batchApplied(0.099, entries, []);
  observer.batchApplied(0.25, entries, []);
  assert.deepEqual(lines, [
    { duration_ms: 250, first_index: 7, entries: 2, command: 'Txn', user: 'ann', key: 'jobs/', range_end: 'jobs0' },
  ]);
});
