import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KeyChange } from '../../client/keys/history.ts';
import { timeOf } from './cells.ts';
import { noLaterThan, OldestFirst } from './times.ts';

const at = (second: number): string => new Date(2026, 0, 1, 10, 3, second).toISOString();
const estimate = (second: number) => ({ type: 'put', time: at(second) }) as KeyChange;
const expiry = (second: number) => ({ type: 'delete', time: at(second), lease_ended: true }) as KeyChange;
const shown = (change: KeyChange) => timeOf(change)?.replace('2026-01-01 10:03', '');

test('an estimate is marked, and is never later than the following change', () => {
  assert.equal(shown(noLaterThan(estimate(45), expiry(37))), '~:37');
  assert.equal(shown(noLaterThan(estimate(35), expiry(37))), '~:35');
  assert.equal(shown(noLaterThan(estimate(45), null)), '~:45');
  assert.equal(shown(noLaterThan({ type: 'put', before: at(45) } as KeyChange, expiry(37))), 'before :37');
  assert.equal(shown(noLaterThan(expiry(37), estimate(45))), ':37');
});

test('changes that arrive oldest first keep their order, and get the same times', () => {
  const changes = [estimate(35), estimate(45), estimate(45), expiry(37), estimate(45), estimate(55)];
  const ordered = new OldestFirst();
  const settled = [...changes.flatMap((change) => ordered.add(change)), ...ordered.finish()];
  assert.deepEqual(settled.map(shown), ['~:35', '~:37', '~:37', ':37', '~:45', '~:55']);
});
