/**
 * A job queue. Jobs start in the order in which they were added, and run at least once.
 *
 *     node examples/job-queue.ts work              in several terminals, and in another:
 *     node examples/job-queue.ts add one two three
 *
 * A job is the key `ID/job`, which stays until the job is done. A worker claims it by writing `ID/claim` with its lease.
 * If the worker crashes, the claim expires, and the job is first in line again. A job that throws moves to
 * `NAME/failed/ID`, because it would otherwise stay first in line, and stop the queue.
 *
 * With eight workers and any backlog, a job costs about four requests: two to add it, and two to find and claim it. The
 * claim also removes the worker's previous job. In an empty queue, a new job wakes every idle worker.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  type ApiTxn,
  type Client,
  CompactedError,
  compare,
  createClient,
  operation,
  type TxnResult,
  type WatchEvent,
} from 'quorate/client';
import { endpoints } from './endpoints.ts';

/** `id` is the same for every run of a job. Use it to make the job's effects idempotent. */
export type Job = { readonly id: string; readonly payload: string };

/** Retry transient errors here: a job that throws does not run again. @param lost aborts if another worker may have the job */
export type Handler = (job: Job, lost: AbortSignal) => Promise<void> | void;

/** The first jobs that were unclaimed at a revision. */
type Head = { ids: string[]; revision: number; staleAtMs: number };

const CLAIM_TTL_SECONDS = 10;
/** One transaction tries this many jobs in turn, because other workers compete for them. Members allow eight levels. */
const CANDIDATES = 8;
const PAGE_SIZE = 128;
/** A worker reads the head again after this time, to find abandoned jobs. */
const HEAD_LIFETIME_MS = 1000;

export class JobQueue {
  readonly #client: Client;
  readonly #prefix: string;
  readonly #failedPrefix: string;
  readonly #sequenceKey: string;

  constructor(client: Client, name: string) {
    this.#client = client;
    this.#prefix = `${name}/jobs/`;
    this.#failedPrefix = `${name}/failed/`;
    this.#sequenceKey = `${name}/sequence`;
  }

  /** Adds up to 128 jobs atomically. */
  async add(...payloads: readonly string[]): Promise<void> {
    // Every write gets a higher revision, so the order depends on no clock.
    const { revision } = await this.#client.put(this.#sequenceKey, '');
    const idOf = (n: number) => `${String(revision).padStart(16, '0')}-${String(n).padStart(3, '0')}`;
    await this.#client.txn({ then: payloads.map((payload, n) => operation.put(this.#jobKey(idOf(n)), payload)) });
  }

  /** Runs one job at a time. After `stop`, it finishes the current job and returns. It rejects after a long outage. */
  async work(handle: Handler, stop: AbortSignal): Promise<void> {
    const lease = await this.#client.holdLease(CLAIM_TTL_SECONDS);
    try {
      let done: Job | null = null;
      let head: Head | null = null;
      while (!stop.aborted) {
        if (head === null || head.ids.length === 0 || performance.now() > head.staleAtMs)
          head = await this.#readHead(done);
        lease.lost.throwIfAborted();
        const isIdle = head.ids.length === 0;
        const job: Job | null = await this.#removeAndClaim(done, head.ids.slice(0, CANDIDATES), lease.id);
        // Other workers have the candidates before this job.
        head.ids.splice(0, job === null ? CANDIDATES : head.ids.indexOf(job.id) + 1);
        if (job !== null) await this.#run(job, handle, lease);
        else if (isIdle) await this.#waitForJob(head.revision, AbortSignal.any([stop, lease.lost]));
        done = job;
      }
      // The handler may have returned early because the claim was lost.
      lease.lost.throwIfAborted();
      await this.#removeAndClaim(done, [], lease.id);
    } finally {
      // If this fails, the lease expires.
      await lease.release().catch(() => undefined);
    }
  }

  async #run(job: Job, handle: Handler, lease: { readonly id: string; readonly lost: AbortSignal }): Promise<void> {
    try {
      await handle(job, lease.lost);
    } catch (error) {
      // Without the claim, the job belongs to the next worker.
      const { succeeded } = await this.#client.txn({
        if: [{ key: this.#claimKey(job.id), lease: lease.id }],
        then: [operation.put(`${this.#failedPrefix}${job.id}`, job.payload)],
      });
      if (!succeeded) throw error;
      console.error(`job ${job.id} failed:`, error);
    }
  }

  /** Reads up to the first page with an unclaimed job. Without `count: false`, the member would visit every waiting job. */
  async #readHead(done: Job | null): Promise<Head> {
    const head: Head = { ids: [], revision: 0, staleAtMs: performance.now() + HEAD_LIFETIME_MS };
    let claimedId: string | undefined;
    const pages = this.#client.pages({ prefix: this.#prefix, keysOnly: true, limit: PAGE_SIZE, count: false });
    for await (const { items, revision } of pages) {
      head.revision = revision;
      for (const { key } of items) {
        const id = this.#idOf(key);
        // A claim sorts directly before its job.
        if (key === this.#claimKey(id)) claimedId = id;
        else if (id !== claimedId && id !== done?.id) head.ids.push(id);
      }
      if (head.ids.length > 0) break;
    }
    return head;
  }

  /** Claims the first of the candidates that is still unclaimed, if any. */
  async #removeAndClaim(done: Job | null, candidates: readonly string[], lease: string): Promise<Job | null> {
    const removals = done === null ? [] : [this.#claimKey(done.id), this.#jobKey(done.id)];
    const claims = candidates.reduceRight<NonNullable<ApiTxn['else']>>(
      (otherwise, id) => [
        {
          txn: {
            if: [compare.exists(this.#jobKey(id)), compare.absent(this.#claimKey(id))],
            then: [operation.put(this.#claimKey(id), '', { lease }), operation.get(this.#jobKey(id))],
            else: otherwise,
          },
        },
      ],
      [],
    );
    const then = [...removals.map((key) => operation.delete(key)), ...claims];
    return then.length === 0 ? null : this.#claimedJob((await this.#client.txn({ then })).results);
  }

  #claimedJob(results: readonly TxnResult[]): Job | null {
    const last = results.at(-1);
    if (last?.kind === 'txn') return this.#claimedJob(last.txn.results);
    const item = last?.kind === 'get' ? last.get.items[0] : undefined;
    return item === undefined ? null : { id: this.#idOf(item.key), payload: item.value };
  }

  /** Returns when a job has been added or abandoned after this revision. */
  async #waitForJob(revision: number, signal: AbortSignal): Promise<void> {
    const isJob = ({ item }: WatchEvent) => item.key === this.#jobKey(this.#idOf(item.key));
    try {
      for await (const { events } of this.#client.watch({
        prefix: this.#prefix,
        startRevision: revision + 1,
        signal,
      })) {
        const isAdded = events.some((event) => isJob(event) && event.type === 'put');
        const isAbandoned = events.every((event) => !isJob(event) && event.type === 'delete');
        if (isAdded || isAbandoned) return;
      }
    } catch (error) {
      if (!(error instanceof CompactedError)) throw error;
    }
  }

  #jobKey(id: string): string {
    return `${this.#prefix}${id}/job`;
  }

  #claimKey(id: string): string {
    return `${this.#prefix}${id}/claim`;
  }

  #idOf(key: string): string {
    return key.slice(this.#prefix.length, key.lastIndexOf('/'));
  }
}

if (import.meta.main) {
  const queue = new JobQueue(createClient({ endpoints }), 'queues/example');
  const [command, ...payloads] = process.argv.slice(2);
  if (command === 'add' && payloads.length > 0) await queue.add(...payloads);
  else if (command === 'work') {
    const stop = new AbortController();
    for (const name of ['SIGINT', 'SIGTERM']) process.once(name, () => stop.abort());
    await queue.work(async ({ payload }, lost) => {
      console.log(`started ${payload}`);
      await sleep(1000, undefined, { signal: lost });
      console.log(`finished ${payload}`);
    }, stop.signal);
  } else {
    console.error('usage: node examples/job-queue.ts work | add PAYLOAD...');
    process.exitCode = 2;
  }
}
