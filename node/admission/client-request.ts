/** One request or stream of a client: what it costs, and what it holds until it ends. */
import type { Clock } from '../../platform/runtime/clock.ts';
import { RequestError } from '../../platform/runtime/request-error.ts';
import type { Client } from './client.ts';
import type { FairQueue } from './fair-queue.ts';
import { overloaded } from './limit-error.ts';
import type { LimitName } from './limit-table.ts';
import type { Failure } from './limits.ts';
import type { MemoryBudget, Reservation } from './memory-budget.ts';
import type { Pacer } from './pacer.ts';
import type { Scheduler } from './scheduler.ts';

/** The size of a read is unknown in advance, so it counts as small until it exceeds one of these. */
const SMALL_READ = { slices: 4, rows: 256, bytes: 256 << 10 };
/** A request may have no deadline, and the memory that it waits for may be that of its own body. */
const MAX_STEP_WAIT_MS = 30_000;

type RequestOwner = {
  readonly clock: Clock;
  readonly memory: MemoryBudget;
  readonly scheduler: Scheduler;
  readonly smallReads: FairQueue;
  readonly largeReads: FairQueue;
  ended(request: ClientRequest): void;
};

type AuthFailure =
  | { readonly kind: 'Login'; readonly user: string; readonly reason: string }
  | { readonly kind: 'Token'; readonly token: string; readonly reason: string }
  | { readonly kind: 'Certificate'; readonly user: string };

export class ClientRequest implements Pacer {
  readonly id: number;
  readonly client: Client;
  /** The gRPC path, or the HTTP method and route. */
  readonly method: string;
  readonly startedMs: number;
  /** The total time that the request may wait in queues. */
  maxQueuedMs: number = Number.POSITIVE_INFINITY;
  /** Set when the request ends. */
  durationMs = 0;
  /** Whether the request is a stream, whose duration says nothing about its cost. */
  isStream = false;
  /** Whether the request only carries calls that are requests of their own, and so is no load itself. */
  isEnvelope = false;
  user: string | null = null;
  range: { readonly key: Buffer; readonly rangeEnd: Buffer | null } | null = null;
  authFailure: AuthFailure | null = null;
  rowsScanned = 0;
  requestBytes = 0;
  responseBytes = 0;
  queuedMs = 0;
  /** The gRPC code name or the HTTP status. Null until the request ends. */
  outcome: string | number | null = null;
  readonly #owner: RequestOwner;
  #memory: Reservation | null = null;
  #body: Reservation | null = null;
  /** The part of the body's reservation that `hold` has not used yet. */
  #prepaidBytes = 0;
  #turn: FairQueue | null = null;
  #slices = 0;
  #unpacedRows = 0;
  #waits: Set<(error: RequestError) => void> | null = null;

  constructor(owner: RequestOwner, id: number, client: Client, method: string, nowMs: number) {
    this.#owner = owner;
    this.id = id;
    this.client = client;
    this.method = method;
    this.startedMs = nowMs;
  }

  /** The number of slices of work so far. */
  get slices(): number {
    return this.#slices;
  }

  get budget(): MemoryBudget {
    return this.#owner.memory;
  }

  get heldBytes(): number {
    return this.#memory?.bytes ?? 0;
  }

  /** Reserves memory until the request ends, without waiting. A negative number frees it. @throws LimitError */
  hold(bytes: number): void {
    const prepaidBytes = bytes > 0 ? Math.min(bytes, this.#prepaidBytes) : 0;
    this.#prepaidBytes -= prepaidBytes;
    if (this.outcome === null) this.#reservation().addOrThrow(bytes - prepaidBytes);
  }

  /** Implements `Upload.reserve`. */
  reserveBody(bytes: number, evict: () => void, maxWaitMs?: number): Promise<void> | undefined {
    if (this.outcome !== null) throw canceled();
    const body = this.budget.reserve(this.client, 'body', evict);
    this.#body = body;
    const begin = (): void => {
      this.#prepaidBytes = bytes;
      // The handler's timeout starts only now, so it must not subtract this wait.
      this.maxQueuedMs -= this.queuedMs;
      this.queuedMs = 0;
    };
    if (this.budget.waitingCount === 0 && body.tryAdd(bytes)) {
      begin();
      return undefined;
    }
    const cause = 'too many large requests wait for its memory budget (--memory-limit)';
    return this.#wait('request_bodies', cause, (resume) => body.enqueue(bytes, resume), maxWaitMs).then(begin);
  }

  /** Stops counting the body toward the limit on bodies. @param isKept whether it remains in memory */
  settleBody(isKept: boolean): void {
    const body = this.#body!;
    if (isKept && body.use !== 'body') return;
    const { bytes } = body;
    body.release();
    body.use = 'request';
    if (isKept) body.add(bytes);
  }

  /** Records the error that the client gets, if a limit has caused it. */
  noteFailure(failure: Failure): void {
    this.budget.limits.record(this.client, failure);
  }

  tryHold(bytes: number): boolean {
    return this.outcome === null && this.#reservation().tryAdd(bytes);
  }

  release(bytes: number): void {
    if (this.outcome === null) this.#reservation().add(-bytes);
  }

  /** Counts memory that is already in use. Returns false if the caller must discard it. */
  overdraw(bytes: number): boolean {
    return this.outcome === null && this.#reservation().overdraw(bytes);
  }

  /** Runs one of the many reads of a long call, and frees what the read has reserved. */
  async releaseAfter<T>(read: () => Promise<T>): Promise<T> {
    const bytesBefore = this.heldBytes;
    try {
      return await read();
    } finally {
      this.hold(Math.min(0, bytesBefore - this.heldBytes));
    }
  }

  /** Returns a promise if the client's input must wait for its turn. */
  takeInputTurn(): Promise<void> | undefined {
    return this.#owner.scheduler.turn(this.client);
  }

  /** Waits for memory that only one synchronous step needs, and runs the step. @throws LimitError */
  async runWithMemory<T>(bytes: number, step: () => T): Promise<T> {
    if (this.outcome !== null) throw canceled();
    if (!this.#reservation().tryAdd(bytes)) {
      await this.#waitForMemory(bytes, MAX_STEP_WAIT_MS);
      // The budget resumes many waiters at once.
      await this.takeInputTurn();
      if (this.outcome !== null) throw canceled();
    }
    try {
      return step();
    } finally {
      this.hold(-bytes);
    }
  }

  pace(rows: number, bytes: number): Promise<void> | undefined {
    this.endTurn();
    this.rowsScanned += rows;
    if (this.outcome !== null) throw canceled();
    if (bytes === 0 || this.#reservation().tryAdd(bytes)) return this.#takeTurn();
    return this.#waitForMemory(bytes).then(() => this.#takeTurn());
  }

  countUnpacedRows(rows: number): void {
    this.rowsScanned += rows;
    this.#unpacedRows += rows;
  }

  endTurn(): void {
    this.#turn?.release();
    this.#turn = null;
  }

  /** Runs a job in its turn. A job that has started keeps the turn even if the client disconnects. */
  async runIn<T>(queue: FairQueue, job: () => Promise<T>, weight = 1): Promise<T> {
    if (!queue.tryAcquire(weight)) {
      await this.#wait('queue_time', `too many ${queue.name} are queued`, (resume) =>
        queue.enqueue(this.client, resume, weight),
      );
    }
    try {
      return await job();
    } finally {
      queue.release(weight);
    }
  }

  onEnd(listener: (error: Error) => void): () => void {
    this.#waits ??= new Set();
    if (this.outcome === null) this.#waits.add(listener);
    else listener(canceled());
    return () => this.#waits?.delete(listener);
  }

  /** Releases everything that the request holds or waits for. Only the first call counts. */
  end(outcome: string | number): void {
    if (this.outcome !== null) return;
    this.outcome = outcome;
    this.durationMs = this.#owner.clock.nowMs() - this.startedMs;
    if (this.#waits !== null) for (const fail of this.#waits) fail(canceled());
    this.endTurn();
    this.#memory?.close();
    this.#body?.close();
    this.#owner.ended(this);
  }

  #reservation(): Reservation {
    this.#memory ??= this.#owner.memory.reserve(this.client, 'request');
    return this.#memory;
  }

  #waitForMemory(bytes: number, maxMs?: number): Promise<void> {
    return this.#wait('memory', this.budget.spentReason, (resume) => this.#reservation().enqueue(bytes, resume), maxMs);
  }

  #takeTurn(): Promise<void> | undefined {
    if (this.outcome !== null) throw canceled();
    const pacedRows = this.rowsScanned - this.#unpacedRows;
    const isSmall =
      ++this.#slices <= SMALL_READ.slices && pacedRows <= SMALL_READ.rows && this.heldBytes <= SMALL_READ.bytes;
    const queue = isSmall ? this.#owner.smallReads : this.#owner.largeReads;
    // A large read queues even if it is alone, because that yields to the event loop.
    if (isSmall && queue.tryAcquire()) {
      this.#beginTurn(queue);
      return undefined;
    }
    return this.#wait('queue_time', `too many ${queue.name} are queued`, (resume) =>
      queue.enqueue(this.client, () => {
        this.#beginTurn(queue);
        resume();
      }),
    );
  }

  #beginTurn(queue: FairQueue): void {
    // Concurrent jobs of one stream share one turn.
    this.endTurn();
    this.#turn = queue;
  }

  /** @param enqueue joins a queue, and returns a function that leaves it */
  #wait(
    limit: LimitName,
    cause: string,
    enqueue: (resume: () => void) => () => void,
    maxMs = Number.POSITIVE_INFINITY,
  ): Promise<void> {
    const { clock } = this.#owner;
    const sinceMs = clock.nowMs();
    this.#waits ??= new Set();
    const waits = this.#waits;
    return new Promise((resolve, reject) => {
      if (this.outcome !== null) throw canceled();
      const stopWaiting = (): void => {
        timer?.cancel();
        waits.delete(fail);
        this.queuedMs += clock.nowMs() - sinceMs;
      };
      const fail = (error: RequestError): void => {
        leave();
        stopWaiting();
        reject(error);
      };
      const leave = enqueue(() => {
        stopWaiting();
        resolve();
      });
      const leftMs = Math.max(0, Math.min(maxMs, this.maxQueuedMs - this.queuedMs));
      const timer = Number.isFinite(leftMs) ? clock.after(leftMs, () => fail(overloaded(limit, cause))) : null;
      waits.add(fail);
    });
  }
}

function canceled(): RequestError {
  return new RequestError('timeout', 'the client canceled the request');
}
