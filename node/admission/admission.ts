/** Divides a member's memory and CPU time among its clients. docs/reference/limits.md lists the limits. */

import type { Clock } from '../../platform/runtime/clock.ts';
import { TurnoverMap } from '../../platform/runtime/turnover-map.ts';
import type { AdmissionLimits } from './admission-limits.ts';
import type { Client } from './client.ts';
import { ClientRequest } from './client-request.ts';
import { type ClientSocket, Clients } from './clients.ts';
import { FairQueue } from './fair-queue.ts';
import { Limits } from './limits.ts';
import { MemoryBudget } from './memory-budget.ts';
import { type ApplyProgress, Scheduler } from './scheduler.ts';
import { WatchResources } from './watch-account.ts';

/** Enough to keep the storage engine's threads busy. */
const CONCURRENT_SMALL_READS = 8;
/** One slice can use the main thread while another waits for the engine. Threads remain for small reads and the log. */
const CONCURRENT_LARGE_READS = 2;
/** The total cost (server/write-admission/write-cost.ts) of the expensive writes that can be ahead of a small write. */
const CONCURRENT_WRITE_COST = 4 << 20;
/** Each holds pages of history, whose size is unknown in advance. */
const CONCURRENT_SNAPSHOTS = 4;
/** Password hashing leaves most of libuv's threads to the storage engine and to large writes of the log. */
const CONCURRENT_LOGINS = 2;

const UP_TO_DATE: ApplyProgress = { batchAgeMs: () => 0, isLagging: () => false };

export class Admission {
  readonly clock: Clock;
  readonly limits: Limits = new Limits();
  readonly clients: Clients;
  readonly memory: MemoryBudget;
  readonly watches: WatchResources;
  readonly scheduler: Scheduler;
  readonly smallReads: FairQueue;
  readonly largeReads: FairQueue;
  readonly snapshots: FairQueue;
  /** These run on other members too, where no client is charged for them. */
  readonly quorumHashes: FairQueue;
  readonly scrapes: FairQueue;
  readonly logins: FairQueue;
  readonly writes: FairQueue;
  /** The running requests, oldest first. */
  readonly requests: TurnoverMap<ClientRequest> = new TurnoverMap();
  /** The memory limit of the whole process, from which the clients' share is derived. */
  processLimitBytes: number = Number.POSITIVE_INFINITY;
  /** The most that the store's range cache may take of that limit at present (cache-budget.ts). */
  cacheLimitBytes: number = Number.POSITIVE_INFINITY;
  readonly #listeners: ((request: ClientRequest) => void)[] = [];
  #lastRequestId = 0;
  #yieldedRequestId = 0;

  constructor(limits: AdmissionLimits, clock: Clock, progress: ApplyProgress = UP_TO_DATE) {
    this.clock = clock;
    this.clients = new Clients(clock, limits.maxConnections, this.limits);
    this.scheduler = new Scheduler(clock, this.clients.internal, progress);
    const expensive = this.scheduler.roundsOf('expensiveRequests');
    this.memory = new MemoryBudget(limits, clock, this.limits);
    this.watches = new WatchResources(this.memory, this.scheduler);
    this.smallReads = new FairQueue('small reads', CONCURRENT_SMALL_READS, this.scheduler.roundsOf('smallReads'));
    this.largeReads = new FairQueue('large reads', CONCURRENT_LARGE_READS, expensive);
    this.snapshots = new FairQueue('snapshots', CONCURRENT_SNAPSHOTS, clock);
    this.quorumHashes = new FairQueue('hashes', 1, clock);
    this.scrapes = new FairQueue('metrics scrapes', 1, expensive);
    this.logins = new FairQueue('logins', CONCURRENT_LOGINS, expensive);
    this.writes = new FairQueue('writes', CONCURRENT_WRITE_COST, clock);
  }

  setLimits({ budgetBytes, maxOversizedBytes, maxConnections }: AdmissionLimits): void {
    this.memory.limitBytes = budgetBytes;
    this.memory.maxOversizedBytes = maxOversizedBytes;
    this.clients.maxConnections = maxConnections;
  }

  /** Registers a connection that a listener has just accepted. */
  accept(socket: ClientSocket): void {
    this.clients.of(socket);
    this.scheduler.recordAccept();
  }

  /** Registers a request. The caller must end it. */
  begin(client: Client, method: string): ClientRequest {
    const request = new ClientRequest(this, ++this.#lastRequestId, client, method, this.clock.nowMs());
    client.lastActiveMs = request.startedMs;
    this.requests.set(request.id, request);
    return request;
  }

  /** Like `Scheduler.throttle`, but the work rests only if clients have started requests since its last rest. */
  throttleForClients(): () => Promise<void> {
    const rest = this.scheduler.throttle();
    return async () => {
      if (this.#lastRequestId === this.#yieldedRequestId) return;
      this.#yieldedRequestId = this.#lastRequestId;
      await rest();
    };
  }

  onRequestEnd(listener: (request: ClientRequest) => void): void {
    this.#listeners.push(listener);
  }

  /** Called by `ClientRequest.end`. */
  ended(request: ClientRequest): void {
    this.requests.delete(request.id);
    // A refused HTTP watch never becomes a stream.
    if (!request.isStream && request.outcome !== 429) request.client.noteServed(request.startedMs + request.durationMs);
    for (const listener of this.#listeners) listener(request);
  }
}
