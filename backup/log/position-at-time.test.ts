import assert from 'node:assert/strict';
import { test } from 'node:test';
import { entry, put } from '../../node/store/testing/store-under-test.ts';
import type { CommittedEntry } from '../../node/store/types.ts';
import { findPositions, isAfter, mayHavePassed, type Note } from './position-at-time.ts';

/** An entry at a second of leader time: a write, or a note of the wall clock. */
type Appended = { readonly term: number; readonly at: number; readonly shows?: number };

/** The entries of a log that starts at index 2. */
function logOf(appended: readonly Appended[]): CommittedEntry[] {
  return appended.map(({ term, at, shows }, position) => {
    const timeMs = at * 1000;
    const command = shows === undefined ? put('a', 'x') : ({ kind: 'NoteTime', timeMs, wallMs: shows * 1000 } as const);
    return { ...entry(position + 2, command, { timeMs }), term };
  });
}

/** The last index before each occurrence of the time, with `+` if a later entry follows. */
async function lastBefore(
  time: number,
  log: readonly CommittedEntry[],
  { before = null, through = Number.POSITIVE_INFINITY }: { before?: Note | null; through?: number } = {},
): Promise<string> {
  // The result must not depend on the batch size.
  const found = [1, 2, 100].map(async (size) => {
    const pieces = async function* () {
      for (let from = 0; from < log.length; from += size) yield log.slice(from, from + size);
    };
    const { positions, isReached } = await findPositions(pieces(), time * 1000, before, through);
    const last = positions.map((position) => (log.find((one) => isAfter(one, position))?.index ?? log.length + 2) - 1);
    return `${last.join()}${isReached ? '+' : ''}`;
  });
  const [one, ...others] = await Promise.all(found);
  for (const other of others) assert.equal(other, one);
  return one!;
}

test('dates entries by the next note of their leader, or else by its last note', async () => {
  const log = logOf([
    { term: 1, at: 1 },
    { term: 1, at: 2, shows: 102 },
    { term: 1, at: 7 },
    { term: 1, at: 12, shows: 112 },
    { term: 1, at: 15 },
  ]);
  assert.deepEqual(
    await Promise.all([100, 101, 101.5, 107, 107.001, 115, 115.001].map((time) => lastBefore(time, log))),
    ['1+', '1+', '2+', '3+', '4+', '5+', '6'],
  );
});

test('dates entries correctly around a period without a leader', async () => {
  const log = logOf([
    { term: 1, at: 0, shows: 100 },
    { term: 1, at: 5 },
    { term: 2, at: 6 },
    { term: 2, at: 7, shows: 5007 },
  ]);
  assert.deepEqual(await Promise.all([105, 106, 5006, 5006.5].map((time) => lastBefore(time, log))), [
    '2+',
    '3+',
    '3+',
    '4+',
  ]);
});

test('uses the last note in the base backup', async () => {
  const log = logOf([
    { term: 1, at: 5 },
    { term: 1, at: 8 },
  ]);
  const before = { timeMs: 1000, wallMs: 101_000 };
  assert.equal(await lastBefore(106, log, { before }), '2+');
  assert.equal(await lastBefore(109, log, { before }), '3');
  assert.equal(await lastBefore(109, []), '1');
});

test('treats no entry as older than the time until a note follows', async () => {
  const log = logOf([
    { term: 1, at: 5 },
    { term: 2, at: 8 },
  ]);
  assert.equal(await lastBefore(9999, log), '1');
  const noted = [...log, ...logOf([{ term: 2, at: 9, shows: 109 }]).map((one) => ({ ...one, index: 4 }))];
  assert.deepEqual([await lastBefore(106, noted), await lastBefore(110, noted)], ['2+', '4']);
});

test('finds two positions for a time that occurred twice', async () => {
  const log = logOf([
    { term: 1, at: 0, shows: 1000 },
    { term: 1, at: 50 },
    { term: 1, at: 60, shows: 1060 },
    { term: 1, at: 70, shows: 1020 },
    { term: 1, at: 100, shows: 1050 },
    { term: 1, at: 130, shows: 1080 },
  ]);
  assert.equal(await lastBefore(1005, log), '2+');
  assert.equal(await lastBefore(1055, log), '3,6+');
  assert.equal(await lastBefore(1055, log, { through: 4 }), '3+');
  assert.equal(await lastBefore(1075, log), '6+');
  // The clock stays behind, so the second position is the end of the log.
  assert.equal(await lastBefore(1055, log.slice(0, 5)), '3,6');
});

test('a time is ambiguous if the clock was set back while no entry shows whether it had passed', async () => {
  const log = logOf([
    { term: 1, at: 0, shows: 5000 },
    { term: 2, at: 1, shows: 1500 },
    { term: 2, at: 2 },
    { term: 3, at: 3, shows: 6000 },
  ]);
  assert.equal(await lastBefore(5050, log), '2,4+');
});

test("a backup's notes reveal a clock that was set back, unless it was far ahead or has caught up", async () => {
  const passes = (time: number, ...shown: readonly number[]): Promise<boolean> => {
    const notes = async function* () {
      for (const [at, shows] of shown.entries()) yield { timeMs: at * 10_000, wallMs: shows * 1000 };
    };
    return mayHavePassed(notes(), time * 1000);
  };
  assert.equal(await passes(5005, 5000, 4990), true);
  assert.equal(await passes(6000, 5000, 1500), true);
  assert.equal(await passes(6000, 5000, 1500, 5500), false);
  assert.equal(await passes(6000, 5000, 9_000_000, 5500), false);
  assert.equal(await passes(6000), false);
});

test('small clock skew between leaders does not make a time ambiguous', async () => {
  const log = logOf([
    { term: 1, at: 0, shows: 100 },
    { term: 1, at: 5 },
    { term: 2, at: 5, shows: 104.5 },
    { term: 2, at: 15, shows: 114.5 },
  ]);
  assert.equal(await lastBefore(104.8, log), '2+');
});

test('ignores corruption after the time, but not before it', async () => {
  const log = logOf([
    { term: 1, at: 0, shows: 100 },
    { term: 1, at: 10, shows: 110 },
  ]);
  const damaged = async function* () {
    yield log;
    throw new Error('damaged');
  };
  assert.equal((await findPositions(damaged(), 105_000, null, 1000)).isReached, true);
  await assert.rejects(findPositions(damaged(), 115_000, null, 1000), /damaged/);
});
