import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Batch } from './batch-codec.ts';
import { EMPTY_LOG, type LogState, nextState, Replay } from './replay.ts';

/** Holds the entries 6 to 8. */
const STATE: LogState = { ...EMPTY_LOG, base: { index: 5, term: 1 }, lastIndex: 8 };
const NOTHING: Batch = { kept: null, hardState: null, configuration: null, entries: [] };

const appending = (index: number): Batch => ({ ...NOTHING, entries: [{ index, term: 1, kind: 0, data: Buffer.of() }] });
const keeping = (index: number, lastIndex: number): Batch => ({
  ...NOTHING,
  kept: { base: { index, term: 1 }, lastIndex },
});
const committing = (commit: number): Batch => ({ ...NOTHING, hardState: { term: 1, vote: 0, commit } });

test('a batch that contradicts the log is rejected', () => {
  for (const [batch, problem] of [
    [appending(5), /entry 5 is below the base 5/],
    [appending(10), /entry 10 would leave a hole after 8/],
    [keeping(4, 8), /the base cannot go back/],
    [keeping(7, 6), /cannot be kept/],
    [keeping(7, 9), /cannot be kept/],
    [committing(9), /the last entry is 8, but 9 was committed/],
  ] as const) {
    assert.throws(() => nextState(STATE, batch), problem);
  }
  const accepted = [appending(6), appending(9), keeping(5, 7), keeping(20, 20), committing(8)];
  assert.deepEqual(
    accepted.map((batch) => nextState(STATE, batch).lastIndex),
    [6, 9, 7, 20, 8],
  );
});

test('a log whose oldest entries are missing is rejected', () => {
  const replay = new Replay();
  assert.throws(() => replay.add(appending(9)), /does not record the state/);
  replay.add({ ...appending(9), kept: keeping(5, 8).kept });
  assert.throws(() => replay.finish(), /entries 6 to 8 are missing/);
});
