import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../../../test/harness/manual-clock.ts';
import type { LogBatch, LogPosition, RaftLog } from '../../data-directory/types.ts';
import { type AppendToLog, type Entry, EntryKind, type HardState, type SnapshotMetadata } from '../../raft/types.ts';
import type { Membership } from '../../store/types.ts';
import { silentObserver } from '../api/observer.ts';
import { LogWriter } from './log-writer.ts';

const NO_HARD_STATE = { term: 0, vote: 0, commit: 0 };

const entry = (index: number, term: number): Entry => ({
  index,
  term,
  kind: EntryKind.Normal,
  data: new Uint8Array(3),
});

let lastSequence = 0;
const append = (entries: readonly Entry[], snapshot: SnapshotMetadata | null = null): AppendToLog => ({
  hardState: null,
  entries,
  snapshot,
  replies: [],
  token: { lastIndex: 0, lastTerm: 0, snapshotIndex: 0, sequence: ++lastSequence },
});

/** A log whose writes block until the test completes the oldest one. */
class SlowLog implements Pick<RaftLog, 'append' | 'truncatePrefix'> {
  readonly batches: LogBatch[] = [];
  readonly calls: string[] = [];
  #release: (() => void)[] = [];

  append(batch: LogBatch): Promise<void> {
    this.batches.push(batch);
    this.calls.push(`append ${batch.entries.map(({ index, term }) => `${index}/${term}`).join(' ')}`);
    return new Promise((resolve) => this.#release.push(resolve));
  }

  async truncatePrefix(base: LogPosition): Promise<void> {
    this.calls.push(`cut ${base.index}`);
  }

  async finishWrite(): Promise<void> {
    this.#release.shift()?.();
    await new Promise(setImmediate);
  }
}

function setUp() {
  const log = new SlowLog();
  const durable: number[] = [];
  const writer = new LogWriter(log, NO_HARD_STATE, new ManualClock(), silentObserver, {
    appended: (token) => durable.push(token.sequence),
    install: async (snapshot) => void log.calls.push(`install ${snapshot.index}`),
    fatal: (error) => {
      throw error;
    },
  });
  return { log, writer, durable };
}

test('appends during a write share the next write, and none is acknowledged before it is durable', async () => {
  const { log, writer, durable } = setUp();
  const appends = [append([entry(1, 1)]), append([entry(2, 1)]), append([entry(3, 1)])] as const;
  for (const one of appends) writer.append(one);
  assert.deepEqual(log.calls, ['append 1/1']);
  assert.deepEqual(durable, []);
  await log.finishWrite();
  assert.deepEqual(durable, [appends[0].token.sequence]);
  assert.deepEqual(log.calls, ['append 1/1', 'append 2/1 3/1']);
  await log.finishWrite();
  assert.deepEqual(
    durable,
    appends.map(({ token }) => token.sequence),
  );
});

test('entries that overwrite an unwritten tail replace it in the batch', async () => {
  const { log, writer } = setUp();
  writer.append(append([entry(1, 1)]));
  writer.append(append([entry(2, 1), entry(3, 1), entry(4, 1)]));
  writer.append(append([entry(3, 2)]));
  await log.finishWrite();
  assert.equal(log.calls.at(-1), 'append 2/1 3/2');
});

test('a batch that would leave a hole in the log violates an invariant', async () => {
  const log = new SlowLog();
  let failure: unknown = null;
  const writer = new LogWriter(log, NO_HARD_STATE, new ManualClock(), silentObserver, {
    appended: () => {},
    install: async () => {},
    fatal: (error) => {
      failure = error;
    },
  });
  writer.append(append([entry(1, 1)]));
  writer.append(append([entry(2, 1)]));
  writer.append(append([entry(4, 1)]));
  await log.finishWrite();
  assert.match(String(failure), /hole before index 4/);
});

test('entries that are out of order never reach the log', () => {
  const { log, writer } = setUp();
  assert.throws(() => writer.append(append([entry(1, 1), entry(3, 1)])), /entry 3 of term 1 is out of order/);
  assert.throws(() => writer.append(append([entry(1, 2), entry(2, 1)])), /entry 2 of term 1 is out of order/);
  assert.deepEqual(log.calls, []);
});

test('a snapshot is installed in order with the surrounding writes', async () => {
  const { log, writer } = setUp();
  const snapshot = { index: 9, term: 2, configuration: { voters: [1], leaving: null, learners: [] } };
  writer.append(append([entry(1, 1)]));
  writer.append(append([], snapshot));
  writer.append(append([entry(10, 2)]));
  await log.finishWrite();
  assert.deepEqual(log.calls, ['append 1/1', 'install 9', 'append 10/2']);
});

test('a snapshot is recorded with the hard state at its submission, not with a later commit index', async () => {
  const log = new SlowLog();
  const recorded: HardState[] = [];
  const writer = new LogWriter(log, NO_HARD_STATE, new ManualClock(), silentObserver, {
    appended: () => {},
    install: async (_snapshot, hardState) => void recorded.push(hardState),
    fatal: assert.ifError,
  });
  const snapshot = { index: 9, term: 2, configuration: { voters: [1], leaving: null, learners: [] } };
  writer.append({ ...append([entry(1, 1)]), hardState: { term: 2, vote: 0, commit: 0 } });
  writer.append({ ...append([], snapshot), hardState: { term: 2, vote: 0, commit: 9 } });
  writer.append({ ...append([entry(10, 2)]), hardState: { term: 2, vote: 0, commit: 10 } });
  await log.finishWrite();
  assert.deepEqual(recorded, [{ term: 2, vote: 0, commit: 9 }]);
});

test('stopping completes the write in flight and releases the callers of queued writes', async () => {
  const { log, writer } = setUp();
  writer.append(append([entry(1, 1)]));
  const recorded = writer.recordConfiguration({ membership: {} as Membership, commit: 1 });
  let isStopped = false;
  const stopped = writer.stop().then(() => {
    isStopped = true;
  });
  await recorded;
  assert.equal(isStopped, false);
  await log.finishWrite();
  await stopped;
  assert.deepEqual(log.calls, ['append 1/1']);
});

test('calls after a stop do not block', async () => {
  const { log, writer } = setUp();
  await writer.stop();
  await writer.recordConfiguration({ membership: {} as Membership, commit: 1 });
  await writer.truncatePrefix({ index: 1, term: 1 });
  assert.deepEqual(log.calls, []);
});

test('the writer can be stopped after a failed write', async () => {
  const failures: unknown[] = [];
  const log = { append: () => Promise.reject(new Error('no disk')) } as unknown as RaftLog;
  const writer = new LogWriter(log, NO_HARD_STATE, new ManualClock(), silentObserver, {
    appended: () => assert.fail('nothing is durable'),
    install: async () => {},
    fatal: (error) => failures.push(error),
  });
  writer.append(append([entry(1, 1)]));
  await new Promise(setImmediate);
  assert.equal(failures.length, 1);
  await writer.stop();
});
