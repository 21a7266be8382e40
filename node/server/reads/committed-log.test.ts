import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { ManualClock } from '../../../test/harness/manual-clock.ts';
import { spinUntil } from '../../../test/harness/spin-until.ts';
import { readLogChunks } from '../../data-directory/log/chunk-codec.ts';
import { type Entry, EntryKind, type RaftStatus } from '../../raft/types.ts';
import { ANONYMOUS } from '../../store/cluster/auth/proposer.ts';
import { encodeProposal } from '../../store/codec/codec.ts';
import { put } from '../../store/testing/store-under-test.ts';
import { CommittedLog } from './committed-log.ts';

/** A partly applied log of 100 kB entries, which are on disk, in memory, or both. */
function startLog() {
  const at = { firstStored: 3, lastStored: 6, firstIndex: 5, applied: 10, lastIndex: 12, leader: 1 };
  const clock = new ManualClock();
  const log = new CommittedLog({
    raft: {
      status: () => at as unknown as RaftStatus,
      entriesFrom: (index, maxBytes) =>
        Array.from({ length: at.lastIndex - index + 1 }, (_, offset) => entry(index + offset)).slice(
          0,
          Math.floor(maxBytes / 100_000),
        ),
    },
    stored: {
      retainForArchiver: async () => {},
      async *read(from, through) {
        for (let index = Math.max(from, at.firstStored); index <= Math.min(through, at.lastStored); index++) {
          yield [entry(index)];
        }
      },
    },
    clock,
  });
  const reading = new AbortController();
  const read = async (from: number): Promise<() => Promise<number[] | 'Over'>> => {
    const pieces = readLogChunks(await log.read(from, reading.signal, () => {}));
    return async () => {
      const next = pieces.next();
      let isSettled = false;
      void next.then(
        () => (isSettled = true),
        () => (isSettled = true),
      );
      await spinUntil(
        () => isSettled,
        async () => {
          clock.advance(100);
          await setImmediate();
        },
      );
      const { done, value } = await next;
      return done ? 'Over' : value.map(({ index }) => index);
    };
  };
  return { at, clock, log, reading, read };
}

const PROPOSAL = { origin: 1, timeMs: 0, idempotency: null, proposer: ANONYMOUS };

const entry = (index: number): Entry => ({
  index,
  term: 1,
  kind: EntryKind.Normal,
  data: encodeProposal({ ...PROPOSAL, sequence: index, command: put('k', 'v'.repeat(100_000)) }),
});

test('applied entries are streamed in order and in pieces, followed by newly applied ones', async () => {
  const { at, read } = startLog();
  const next = await read(7);
  assert.deepEqual(
    [await next(), await next()],
    [
      [7, 8],
      [9, 10],
    ],
  );
  at.applied = 11;
  assert.deepEqual(await next(), [11]);
});

test('an idle stream sends an empty piece every five seconds', async () => {
  const { clock, read } = startLog();
  const next = await read(11);
  assert.deepEqual(await next(), []);
  const beforeMs = clock.nowMs();
  assert.deepEqual(await next(), []);
  assert.equal(clock.nowMs() - beforeMs, 5000);
});

test('no empty piece is sent without a leader', async () => {
  const { at, clock, read } = startLog();
  const next = await read(11);
  assert.deepEqual(await next(), []);
  at.leader = 0;
  const beforeMs = clock.nowMs();
  const piece = next();
  await spinUntil(() => clock.nowMs() >= beforeMs + 20_000);
  at.leader = 1;
  assert.deepEqual(await piece, []);
  assert.ok(clock.nowMs() >= beforeMs + 20_000);
});

test('entries that are no longer in memory are read from disk', async () => {
  const { read } = startLog();
  const next = await read(3);
  assert.deepEqual([await next(), await next(), await next(), await next()], [[3], [4], [5], [6]]);
  assert.deepEqual(await next(), [7, 8]);
});

test('a truncated entry fails with the first available index, also for a reader that falls behind', async () => {
  const { at, read } = startLog();
  await assert.rejects(read(2), { code: 'entries_gone', detail: { first_index: 3 } });
  const next = await read(5);
  assert.deepEqual(await next(), [5, 6]);
  at.firstIndex = 9;
  await assert.rejects(next(), { code: 'entries_gone', detail: { first_index: 9 } });
});

test('the stream ends when the member stops or the reader aborts', async () => {
  const one = startLog();
  const next = await one.read(11);
  await next();
  one.log.stop();
  assert.equal(await next(), 'Over');
  const other = startLog();
  const nextOfOther = await other.read(5);
  await nextOfOther();
  other.reading.abort();
  assert.equal(await nextOfOther(), 'Over');
});
