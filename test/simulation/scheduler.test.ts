// @test {"suite": "core"}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Life } from './machine/life.ts';
import { Random } from './random.ts';
import { Scheduler, synchronously } from './scheduler.ts';

test('events run in time order, and simultaneous events in scheduling order', () =>
  synchronously(() => {
    const scheduler = new Scheduler();
    const seen: string[] = [];
    scheduler.after(2, () => seen.push('c'));
    scheduler.after(1, () => seen.push('a'));
    scheduler.after(1, () => seen.push('b'));
    while (scheduler.step());
    assert.deepEqual(seen, ['a', 'b', 'c']);
  }));

test('all promise chains of an event complete before time advances', () =>
  synchronously(() => {
    const scheduler = new Scheduler();
    let doneAtMs = -1;
    const deep = async (levels: number): Promise<void> => {
      if (levels > 0) await deep(levels - 1);
      else await Promise.resolve();
    };
    scheduler.after(5, () => void deep(500).then(() => (doneAtMs = scheduler.nowMs)));
    scheduler.after(6, () => {});
    scheduler.step();
    assert.equal(doneAtMs, 5);
  }));

test('a paused process receives everything in order on resume, and a dead one receives nothing', () =>
  synchronously(() => {
    const scheduler = new Scheduler();
    const life = new Life(scheduler);
    const seen: string[] = [];
    life.pause();
    life.after(1, () => seen.push('timer'));
    void life.operation(2, () => seen.push('effect')).then(() => seen.push('response'));
    for (let steps = 0; steps < 2; steps++) scheduler.step();
    assert.deepEqual(seen, ['effect']);
    life.resume();
    while (scheduler.step());
    assert.deepEqual(seen, ['effect', 'timer', 'response']);
    life.after(1, () => seen.push('never'));
    life.kill();
    while (scheduler.step());
    assert.equal(seen.length, 3);
  }));

test('a seed determines its numbers, and a fork is independent of earlier draws', () => {
  const one = new Random('7');
  const other = new Random('7');
  one.unit();
  assert.equal(one.fork('disk').unit(), other.fork('disk').unit());
  assert.notEqual(one.fork('disk').unit(), one.fork('network').unit());
  const counts = [0, 0, 0, 0];
  for (let draws = 0; draws < 4000; draws++) counts[one.below(4)]!++;
  for (const count of counts) assert.ok(count > 850 && count < 1150, `${counts}`);
});
