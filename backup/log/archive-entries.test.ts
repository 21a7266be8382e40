import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Entry } from '../../node/raft/types.ts';
import { archiveEntries } from './archive-entries.ts';

/** A member sends a piece at least this often, an empty one if nothing was written. */
const PIECE_INTERVAL_MS = 5000;

for (const stepMs of [10, 3999, PIECE_INTERVAL_MS]) {
  test(`every entry is archived within ten seconds when a piece arrives every ${stepMs} ms`, async (t) => {
    let nowMs = 0;
    t.mock.method(performance, 'now', () => nowMs);
    const arrivalsMs: number[] = [];
    async function* pieces(): AsyncGenerator<readonly Entry[]> {
      // Writes stop after 30 s. The stream stays open, so its end cannot be what flushes them.
      for (; nowMs < 60_000; nowMs += stepMs)
        yield nowMs < 30_000 ? [{ index: arrivalsMs.push(nowMs), term: 1, kind: 0, data: Buffer.alloc(1) }] : [];
    }
    const delaysMs: number[] = [];
    await archiveEntries(pieces(), {
      add: async (entries) => void delaysMs.push(...entries.map(({ index }) => nowMs - arrivalsMs[index - 1]!)),
      onProgress: () => {},
    });
    assert.equal(delaysMs.length, arrivalsMs.length);
    assert.ok(Math.max(...delaysMs) <= 10_000, `an entry waited ${Math.max(...delaysMs)} ms`);
  });
}
