/**
 * The only writer of the log. One durable write is in flight at a time, and everything that the core submits meanwhile
 * joins the next write (group commit). Batches therefore grow with the disk's latency.
 */

import type { Clock } from '../../../platform/runtime/clock.ts';
import type { DurableConfiguration, LogPosition, RaftLog } from '../../data-directory/types.ts';
import { invariant } from '../../raft/invariant.ts';
import type { AppendToken, AppendToLog, Entry, HardState, Message, SnapshotMetadata } from '../../raft/types.ts';
import type { Observer } from '../api/observer.ts';
import { DiskStall } from './disk-stall.ts';

type WritableLog = Pick<RaftLog, 'append' | 'truncatePrefix'>;

export type LogWriterEvents = {
  /** Everything in this token's batch is durable, so `replies` may be sent. */
  appended(token: AppendToken, replies: readonly Message[]): void;
  /** Installs the received snapshot with this hard state. When it resolves, the log restarts after the snapshot. */
  install(snapshot: SnapshotMetadata, hardState: HardState): Promise<void>;
  fatal(error: unknown): void;
};

type Job =
  /**
   * `hardState` is the newest hard state that the core had submitted when the job was queued. A snapshot is recorded
   * with it.
   */
  | { readonly kind: 'Append'; readonly append: AppendToLog; readonly hardState: HardState }
  | { readonly kind: 'Configuration'; readonly configuration: DurableConfiguration; readonly done: () => void }
  | { readonly kind: 'TruncatePrefix'; readonly base: LogPosition; readonly done: () => void };

/** The duration of a write up to this size shows the disk's latency, not its bandwidth. */
const SMALL_WRITE_BYTES = 256 << 10;

export class LogWriter {
  readonly stall: DiskStall;
  /** The shorter duration of the last two small writes, so that neither load nor a single stall raises it. */
  latencyMs = 0;
  /** All writes so far. A large write counts once per MiB, so that load does not look like a slow disk. */
  readonly writeTotals = { count: 0, durationMs: 0 };
  #lastSmallWriteMs = 0;
  readonly #log: WritableLog;
  readonly #clock: Clock;
  readonly #observer: Observer;
  readonly #events: LogWriterEvents;
  /** The newest hard state that the core has submitted, durable or not. */
  #hardState: HardState;
  #queue: Job[] = [];
  #isRunning = false;
  #isStopped = false;
  #hasFailed = false;
  #idle: (() => void)[] = [];

  /** @param hardState the hard state that the log held at startup */
  constructor(log: WritableLog, hardState: HardState, clock: Clock, observer: Observer, events: LogWriterEvents) {
    this.stall = new DiskStall(observer);
    this.#log = log;
    this.#hardState = hardState;
    this.#clock = clock;
    this.#observer = observer;
    this.#events = events;
  }

  append(append: AppendToLog): void {
    assertConsecutive(append);
    this.#hardState = append.hardState ?? this.#hardState;
    this.#push({ kind: 'Append', append, hardState: this.#hardState });
  }

  /** Resolves when the configuration is durable, along with a commit index that covers it. */
  recordConfiguration(configuration: DurableConfiguration): Promise<void> {
    return new Promise((done) => this.#push({ kind: 'Configuration', configuration, done }));
  }

  truncatePrefix(base: LogPosition): Promise<void> {
    return new Promise((done) => this.#push({ kind: 'TruncatePrefix', base, done }));
  }

  /**
   * Drops all writes that have not started, and resolves when none is in flight. The promises of dropped writes resolve
   * too, so their callers must check whether the writer was stopped.
   */
  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const job of this.#queue.splice(0)) if (job.kind !== 'Append') job.done();
    if (this.#isRunning) await new Promise<void>((resolve) => this.#idle.push(resolve));
  }

  #push(job: Job): void {
    if (this.#isStopped) {
      if (job.kind !== 'Append') job.done();
      return;
    }
    this.#queue.push(job);
    if (this.#isRunning || this.#hasFailed) return;
    this.#isRunning = true;
    this.#run().catch((error: unknown) => {
      this.#hasFailed = true;
      this.#ended();
      this.#events.fatal(error);
    });
  }

  async #run(): Promise<void> {
    while (this.#queue.length > 0) {
      const first = this.#queue[0] as Job;
      if (first.kind === 'TruncatePrefix') {
        this.#queue.shift();
        this.stall.writeStarted();
        await this.#log.truncatePrefix(first.base);
        this.stall.writeEnded();
        first.done();
      } else if (first.kind === 'Append' && first.append.snapshot !== null) {
        this.#queue.shift();
        await this.#installSnapshot(first.append, first.append.snapshot, first.hardState);
      } else {
        await this.#writeBatch(takeBatch(this.#queue));
      }
    }
    this.#ended();
  }

  #ended(): void {
    this.#isRunning = false;
    for (const resolve of this.#idle.splice(0)) resolve();
  }

  async #installSnapshot(append: AppendToLog, snapshot: SnapshotMetadata, hardState: HardState): Promise<void> {
    // Cap the commit index at the snapshot, because the later entries are not written yet. After a crash here, a higher
    // commit index would point past the end of the log, and every restart would fail.
    await this.#events.install(snapshot, { ...hardState, commit: Math.min(hardState.commit, snapshot.index) });
    if (append.entries.length > 0) {
      await this.#log.append({ hardState, entries: append.entries, configuration: null });
    }
    this.#events.appended(append.token, append.replies);
  }

  async #writeBatch(jobs: readonly Job[]): Promise<void> {
    let hardState: HardState | null = null;
    let configuration: DurableConfiguration | null = null;
    let entries: Entry[] = [];
    for (const job of jobs) {
      if (job.kind === 'Configuration') configuration = job.configuration;
      if (job.kind !== 'Append') continue;
      if (job.append.hardState !== null) hardState = job.append.hardState;
      entries = overwrite(entries, job.append.entries);
    }
    if (hardState !== null || configuration !== null || entries.length > 0) {
      const startedMs = this.#clock.nowMs();
      this.stall.writeStarted();
      await this.#log.append({ hardState, entries, configuration });
      this.stall.writeEnded();
      let bytes = 0;
      for (const entry of entries) bytes += entry.data.length;
      const durationMs = this.#clock.nowMs() - startedMs;
      this.#observer.logAppended(durationMs / 1000, entries.length, bytes);
      this.writeTotals.count += Math.max(1, bytes / 2 ** 20);
      this.writeTotals.durationMs += durationMs;
      if (bytes <= SMALL_WRITE_BYTES) {
        this.latencyMs = Math.min(this.#lastSmallWriteMs, durationMs);
        this.#lastSmallWriteMs = durationMs;
      }
    }
    for (const job of jobs) {
      if (job.kind === 'Append') this.#events.appended(job.append.token, job.append.replies);
      else job.done();
    }
  }
}

function assertConsecutive({ snapshot, entries }: AppendToLog): void {
  const gap = entries.find(({ index, term }, at) => {
    const previous = at === 0 ? snapshot : entries[at - 1]!;
    return previous !== null && (index !== previous.index + 1 || term < previous.term);
  });
  invariant(gap === undefined, () => `entry ${gap?.index} of term ${gap?.term} is out of order in a log write`);
}

/** Takes all jobs from the head of the queue that can share one write. */
function takeBatch(queue: Job[]): Job[] {
  let end = 0;
  while (end < queue.length) {
    const job = queue[end] as Job;
    if (job.kind === 'TruncatePrefix' || (job.kind === 'Append' && job.append.snapshot !== null)) break;
    end++;
  }
  return queue.splice(0, end);
}

/** The entries that would result from writing both lists in order. The later entries replace a conflicting tail. */
function overwrite(earlier: Entry[], later: readonly Entry[]): Entry[] {
  const first = later[0];
  if (first === undefined) return earlier;
  const start = earlier[0];
  if (start === undefined || first.index <= start.index) return [...later];
  const kept = first.index - start.index;
  invariant(kept <= earlier.length, () => `log write would leave a hole before index ${first.index}`);
  if (kept < earlier.length) earlier.length = kept;
  for (const entry of later) earlier.push(entry);
  return earlier;
}
