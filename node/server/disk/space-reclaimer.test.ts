import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { ManualClock } from '../../../test/harness/manual-clock.ts';
import { CompactionsStopped } from '../../store/commands/errors.ts';
import type { Engine, ReclaimOptions } from '../../store/engine/engine.ts';
import { silentObserver } from '../api/observer.ts';
import { SpaceReclaimer } from './space-reclaimer.ts';

const PIECES = 4;
const PIECE_MS = 1000;

/** A reclaimer whose engine needs several steps, each of which takes time. */
function start({ missingBytes = 0, areCompactionsStopped = false } = {}) {
  const clock = new ManualClock();
  const pieces: number[] = [];
  const scopes: string[] = [];
  const fatal: unknown[] = [];
  const engine = {
    reclaim: async ({ tables, shouldContinue }: ReclaimOptions) => {
      scopes.push(tables === undefined ? 'all' : 'keys');
      for (let piece = 0; piece < PIECES && (await shouldContinue()); piece++) {
        pieces.push(clock.nowMs());
        await new Promise<void>((resolve) => void clock.after(PIECE_MS, resolve));
      }
      if (areCompactionsStopped) throw new CompactionsStopped();
      return missingBytes;
    },
  } as unknown as Engine;
  const reclaimer = new SpaceReclaimer({
    clock,
    observer: silentObserver,
    engine: () => engine,
    freeBytes: async () => 1e9,
    fatal: (error) => {
      assert.ok(areCompactionsStopped, String(error));
      fatal.push(error);
    },
  });
  const pass = async (seconds: number, isLow = false): Promise<void> => {
    for (let step = 0; step < seconds * 10; step++) {
      reclaimer.tick(isLow);
      for (let turns = 0; turns < 3; turns++) await turn();
      clock.advance(100);
    }
  };
  return { pieces, scopes, reclaimer, pass, fatal, clock };
}

test('erased space is reclaimed with throttling, and not again until more is erased', async () => {
  const { pieces, reclaimer, pass } = start();
  await pass(5);
  assert.equal(pieces.length, 0, 'nothing was erased');
  reclaimer.erased(1);
  await pass(60);
  assert.equal(pieces.length, PIECES);
  for (let at = 1; at < PIECES; at++) assert.ok(pieces[at]! - pieces[at - 1]! >= 4 * PIECE_MS, `${pieces}`);
  reclaimer.erased(1);
  await pass(60);
  assert.equal(pieces.length, PIECES, 'the pause is proportional to the work');
  await pass(300);
  assert.equal(pieces.length, 2 * PIECES);
});

test('low space triggers immediate reclamation, including rows erased before a restart', async () => {
  const { pieces, pass } = start();
  await pass(6, true);
  assert.equal(pieces.length, PIECES);
  await pass(60, true);
  assert.equal(pieces.length, PIECES, 'nothing was erased since');
});

test('low space triggers another reclamation after a snapshot, whose files include rows that the leader erased', async () => {
  const { pieces, reclaimer, pass } = start();
  await pass(6, true);
  await reclaimer.hold();
  reclaimer.resume();
  await pass(20);
  assert.equal(pieces.length, PIECES, 'there is space');
  await pass(6, true);
  assert.equal(pieces.length, 2 * PIECES);
});

test('reclamation that lacked free space is retried', async () => {
  const { pieces, pass } = start({ missingBytes: 5 });
  await pass(30, true);
  assert.ok(pieces.length >= 2 * PIECES, `${pieces}`);
});

test('a requested reclamation is not throttled, and closing the engine waits for only one step', async () => {
  const { pieces, reclaimer, pass } = start();
  reclaimer.erased(1);
  await pass(2);
  assert.equal(pieces.length, 1);
  const asked = reclaimer.reclaim();
  await pass(5);
  const held = reclaimer.hold();
  await pass(2);
  await held;
  const done = pieces.length;
  assert.ok(done < 2 * PIECES && done > 4, `${pieces}`);
  await asked;
  await pass(60, true);
  assert.equal(pieces.length, done);
  reclaimer.resume();
  await pass(60, true);
  assert.equal(pieces.length, done + PIECES);
});

test('a member whose engine stopped compacting on a full disk restarts only after something was deleted', async () => {
  const { fatal, reclaimer, pass } = start({ areCompactionsStopped: true });
  await pass(60, true);
  assert.equal(fatal.length, 0);
  reclaimer.erased(1);
  await pass(60, false);
  assert.equal(fatal.length, 0, 'there is free space');
  await pass(60, true);
  assert.ok(fatal.length > 0);
  await assert.rejects(async () => {
    const asked = reclaimer.reclaim();
    asked.catch(() => {});
    await pass(10);
    await asked;
  }, CompactionsStopped);
});

test('a small deletion is reclaimed only with more deletions, after an hour, or when space is low', async () => {
  for (const trigger of ['more', 'hour', 'low']) {
    const { pieces, reclaimer, pass, clock } = start();
    reclaimer.erased(0.3);
    await pass(30);
    assert.equal(pieces.length, 0);
    if (trigger === 'more') reclaimer.erased(0.3);
    if (trigger === 'hour') clock.advance(3_600_000);
    await pass(30, trigger === 'low');
    assert.equal(pieces.length, PIECES, trigger);
  }
});

test('requests that arrive during a run share the next one', async () => {
  const { pieces, reclaimer, pass } = start();
  const requests = Array.from({ length: 100 }, () => reclaimer.reclaim());
  await pass(20);
  assert.equal(pieces.length, 2 * PIECES);
  await Promise.all(requests);
});

test('a mass deletion ends the rest after a run, because each page of its undo would skip the deleted keys', async () => {
  const { pieces, reclaimer, pass } = start();
  reclaimer.erased(1);
  await pass(15);
  reclaimer.keysDeleted(200_000);
  await pass(30);
  assert.equal(pieces.length, PIECES, 'skipping these keys is cheaper than a run');
  reclaimer.keysDeleted(100_000);
  await pass(15);
  assert.equal(pieces.length, 2 * PIECES);
  reclaimer.keysDeleted(1_000_000);
  await pass(5);
  assert.equal(pieces.length, 2 * PIECES, 'the shortest rest still applies');
});

test('continuous mass deletions do not postpone the reclaiming of erased history', async () => {
  const { scopes, reclaimer, pass } = start();
  reclaimer.erased(1);
  await pass(15);
  reclaimer.erased(1);
  for (let minute = 0; minute < 5; minute++) {
    reclaimer.keysDeleted(1_000_000);
    await pass(60);
  }
  assert.deepEqual(scopes, ['all', 'keys', 'keys', 'keys', 'keys', 'keys', 'all']);
});
