/** Counts the store's work by the rows that it reads and writes, so that a test does not depend on who does the work. */
import type { TestContext } from 'node:test';
import { historyKey, rangeTombstoneKey } from '../engine/layout/row-keys.ts';
import type { MemoryEngine } from './memory-engine.ts';

const HISTORY_TABLE = historyKey(0, 0)[0];
const TOMBSTONE_TABLE = rangeTombstoneKey({ revision: 0, sub: 0 })[0];

/** The writes that replace a range tombstone: one for each split, and one for each step of its conversion. */
export function countConversions(t: TestContext, engine: MemoryEngine): () => number {
  const { mock } = t.mock.method(engine, 'write');
  return () =>
    mock.calls.filter((call) =>
      call.arguments[0].some((one) => one.kind === 'Delete' && one.key[0] === TOMBSTONE_TABLE),
    ).length;
}

export function countHistoryScans(t: TestContext, engine: MemoryEngine): () => number {
  const methods = [t.mock.method(engine, 'scan'), t.mock.method(engine, 'pages')];
  return () =>
    methods
      .flatMap(({ mock }) => mock.calls.map((call) => call.arguments[0]))
      .filter(({ from }) => from[0] === HISTORY_TABLE).length;
}
