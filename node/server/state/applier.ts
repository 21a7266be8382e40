/**
 * Applies committed entries to the store in order, one batch at a time. A configuration entry ends its batch, because
 * it must be durable before it is used or acknowledged.
 */

import type { Clock } from '../../../platform/runtime/clock.ts';
import { invariant } from '../../raft/invariant.ts';
import { type Entry, EntryKind, type Position } from '../../raft/types.ts';
import type { WaitingClients } from '../../store/apply/index.ts';
import { decodeProposal } from '../../store/codec/index.ts';
import type { Store } from '../../store/store.ts';
import type { CommittedEntry, Membership, Result } from '../../store/types.ts';
import type { Observer } from '../api/observer.ts';
import { assertFormatEnabled } from '../errors/format-guard.ts';

export type ApplierEvents = {
  waitingClients(): WaitingClients;
  /**
   * The entries are applied and visible to reads. `results` is in entry order, and `bytes` is the total size of their
   * data.
   */
  entriesApplied(entries: readonly CommittedEntry[], results: readonly (Result | null)[], bytes: number): void;
  /** The batch ended with a configuration entry. Resolves when the new membership is durable and in use. */
  configurationApplied(index: number, membership: Membership): Promise<void>;
  fatal(error: unknown): void;
};

/** Limits the batch size, so that a large backlog does not delay reads and heartbeats. */
const MAX_BATCH_ENTRIES = 1024;
const MAX_BATCH_BYTES = 4 << 20;

type Between = { readonly run: () => Promise<void>; readonly reject: (error: unknown) => void };
type RevisionRequest = Position & { readonly resolve: (revision: number | null) => void };

export class Applier {
  readonly #clock: Clock;
  readonly #observer: Observer;
  readonly #events: ApplierEvents;
  #store: Store;
  #queue: Entry[] = [];
  #between: Between[] = [];
  #revisionRequest: RevisionRequest | null = null;
  #batchStartedMs: number | null = null;
  #isRunning = false;
  #isStopped = false;
  #failure: { readonly error: unknown } | null = null;
  #idle: (() => void)[] = [];

  constructor(store: Store, clock: Clock, observer: Observer, events: ApplierEvents) {
    this.#store = store;
    this.#clock = clock;
    this.#observer = observer;
    this.#events = events;
  }

  get store(): Store {
    return this.#store;
  }

  /** Whether entries are being applied or are waiting to be. */
  get isApplying(): boolean {
    return this.#isRunning;
  }

  /** How long the current batch has been running, or 0 if there is none. */
  get batchAgeMs(): number {
    return this.#batchStartedMs === null ? 0 : this.#clock.nowMs() - this.#batchStartedMs;
  }

  apply(entries: readonly Entry[]): void {
    for (const entry of entries) this.#queue.push(entry);
    this.#start();
  }

  /**
   * Runs an action between batches, so that it sees the state at exactly `store.appliedIndex`. Rejects if a batch has
   * failed, because the state is then unknown.
   */
  between<T>(action: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      if (this.#failure !== null) throw this.#failure.error;
      this.#between.push({ run: () => action().then(resolve, reject), reject });
      this.#start();
    });
  }

  /**
   * Resolves to the store's revision right after the entry at `position`. Resolves to null if this member is already
   * past that entry, skips it with a snapshot, or gets a newer request first.
   */
  revisionAfter(position: Position): Promise<number | null> {
    this.#revisionRequest?.resolve(null);
    return new Promise((resolve) => {
      this.#revisionRequest = { ...position, resolve };
      if (!this.#isRunning && !this.#isStopped) this.#reportRevision();
    });
  }

  #reportRevision(): void {
    const request = this.#revisionRequest;
    if (request === null || this.#store.appliedIndex < request.index) return;
    const { appliedIndex, appliedTerm, revision } = this.#store;
    this.#revisionRequest = null;
    request.resolve(appliedIndex === request.index && appliedTerm === request.term ? revision : null);
  }

  /** Switches to the store of an installed snapshot, and drops the entries that it covers. Call within `between`. */
  replaceStore(store: Store): void {
    const { appliedIndex, format } = this.#store;
    invariant(store.appliedIndex >= appliedIndex, `snapshot ${store.appliedIndex} is older than entry ${appliedIndex}`);
    this.#store = store;
    this.#logFormatChange(format, 'snapshot');
    this.#queue = this.#queue.filter((entry) => entry.index > store.appliedIndex);
  }

  /** Drops all queued entries, and resolves when the current batch is done. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#queue = [];
    if (this.#isRunning) await new Promise<void>((resolve) => this.#idle.push(resolve));
  }

  #start(): void {
    if (this.#isRunning) return;
    this.#isRunning = true;
    this.#run().catch((error: unknown) => {
      this.#failure = { error };
      this.#isStopped = true;
      for (const { reject } of this.#between.splice(0)) reject(error);
      this.#ended();
      this.#events.fatal(error);
    });
  }

  async #run(): Promise<void> {
    while (this.#between.length > 0 || (this.#queue.length > 0 && !this.#isStopped)) {
      const action = this.#between.shift();
      if (action !== undefined) await action.run();
      else await this.#applyBatch(this.#takeBatch());
      this.#reportRevision();
    }
    this.#ended();
  }

  #ended(): void {
    this.#isRunning = false;
    for (const resolve of this.#idle.splice(0)) resolve();
  }

  async #applyBatch(batch: readonly Entry[]): Promise<void> {
    const startedMs = this.#clock.nowMs();
    this.#batchStartedMs = startedMs;
    const offered = batch.map(decodeEntry);
    const { format } = this.#store;
    const results = await this.#store.apply(offered, this.#events.waitingClients());
    this.#batchStartedMs = null;
    const entries = offered.slice(0, results.length);
    if (results.length < batch.length) this.#queue.unshift(...batch.slice(results.length));
    this.#logFormatChange(format, 'log entry');
    assertFormatEnabled(this.#store.format);
    this.#observer.batchApplied((this.#clock.nowMs() - startedMs) / 1000, entries, results);
    const last = entries.at(-1);
    const { appliedIndex } = this.#store;
    invariant(
      last?.index === appliedIndex,
      () => `the store is at entry ${appliedIndex} after applying ${last?.index}`,
    );
    if (last.isConfiguration) await this.#events.configurationApplied(last.index, this.#store.membership);
    let bytes = 0;
    for (let n = 0; n < entries.length; n += 1) bytes += batch[n]!.data.length;
    this.#events.entriesApplied(entries, results, bytes);
  }

  /** The entry does not carry its cause. The leader that requested the change logs it as `data_format_raised`. */
  #logFormatChange(from: number, source: 'log entry' | 'snapshot'): void {
    const to = this.#store.format;
    if (to !== from) this.#observer.log('info', 'data_format_changed', { from, to, source });
  }

  #takeBatch(): Entry[] {
    let end = 0;
    let bytes = 0;
    while (end < this.#queue.length && end < MAX_BATCH_ENTRIES && bytes < MAX_BATCH_BYTES) {
      const entry = this.#queue[end] as Entry;
      bytes += entry.data.length;
      end++;
      if (entry.kind === EntryKind.Configuration || entry.index === this.#revisionRequest?.index) break;
    }
    return this.#queue.splice(0, end);
  }
}

function decodeEntry(entry: Entry): CommittedEntry {
  return {
    index: entry.index,
    term: entry.term,
    isConfiguration: entry.kind === EntryKind.Configuration,
    proposal: entry.data.length === 0 ? null : decodeProposal(entry.data),
  };
}
