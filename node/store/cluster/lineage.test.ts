import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeLineage, encodeLineage } from '../codec/lineage-codec.ts';
import { lineageInRow, putLineage } from '../engine/layout/lineage-row.ts';
import { continuity, type Lineage, LineageRecorder, lastWriter, unknownLineage } from './lineage.ts';

/** @param origins one per entry; null for an entry without a proposal */
function after(origins: readonly (number | null)[], start = 0): Lineage {
  const recorder = new LineageRecorder(unknownLineage(start));
  for (const [at, origin] of origins.entries()) {
    recorder.add({
      index: start + at + 1,
      term: 1,
      isConfiguration: false,
      proposal: origin === null ? null : { origin },
    });
  }
  return recorder.lineage;
}

const verdict = (state: Lineage, earlier: Lineage) => continuity(state, earlier.index, lastWriter(earlier));

test('a state continues its ancestors, but no other state with the same terms and indexes', () => {
  const origins = [7, 8, 7, null, 9];
  for (let count = 1; count <= origins.length; count++)
    assert.equal(verdict(after(origins), after(origins.slice(0, count))), 'Continues');
  for (const other of [
    [7, 8, 7, 7],
    [7, 8, 5, null],
    [7, 8, 7, null, 5],
    [...origins, 9],
  ])
    assert.equal(verdict(after(origins), after(other)), 'Forked', String(other));
});

test('a member that began to record later does not report a fork', () => {
  assert.equal(verdict(after([null, 9], 2), after([7, 8, null])), 'Unknown');
  assert.equal(verdict(after([8], 2), after([7, 8])), 'Continues');
});

test('a lineage stays small, and a forgotten writer is no fork', () => {
  const origins = Array.from({ length: 300 }, (_, at) => at);
  const lineage = after(origins, 2 ** 40);
  assert.ok(encodeLineage(lineage).length < 2500);
  assert.deepEqual(decodeLineage(encodeLineage(lineage)), lineage);
  assert.equal(verdict(lineage, after(origins.slice(0, 172), 2 ** 40)), 'Unknown');
  assert.equal(verdict(lineage, after(origins.slice(0, 173), 2 ** 40)), 'Continues');
});

test('a row that an earlier release has left unchanged is ignored', () => {
  const lineage = after([7, 8]);
  const row = putLineage('c1', lineage);
  assert.equal(row.kind, 'Put');
  const value = Buffer.from(row.value);
  assert.deepEqual(lineageInRow(value, 'c1', 2), lineage);
  assert.deepEqual(lineageInRow(value, 'c1', 5), unknownLineage(5));
  assert.deepEqual(lineageInRow(value, 'c2', 2), unknownLineage(2));
});
