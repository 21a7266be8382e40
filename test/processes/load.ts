/**
 * Background writers and readers for fault tests. They check that no acknowledged write is lost and no linearizable
 * read is stale.
 */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, QuorateError } from '../../client/index.ts';
import { until } from '../harness/until.ts';

const WRITERS = 6;
/** The pause between two requests of each writer and reader while the load is light. */
const REST_MS = 250;

export class Load {
  readonly #client: Client;
  readonly #prefix: string;
  readonly #acknowledged: number[] = Array.from({ length: WRITERS }, () => 0);
  readonly #attempted: number[] = Array.from({ length: WRITERS }, () => 0);
  readonly #running: Promise<void>[] = [];
  #isRunning = true;
  #reads = 0;
  /** Resolves when full load should resume; null at full load. */
  #lightUntil: Promise<unknown> | null = null;

  /**
   * @param client a client for all members; its writes have idempotency keys and are retried on the next member
   * @param prefix a key prefix that no other load has used
   */
  constructor(client: Client, prefix = 'load/') {
    this.#client = client;
    this.#prefix = prefix;
    for (let writer = 0; writer < WRITERS; writer++) this.#running.push(this.#write(writer), this.#read(writer));
  }

  /** The total number of acknowledged writes. */
  get acknowledged(): number {
    return this.#acknowledged.reduce((sum, count) => sum + count, 0);
  }

  /** Waits until another 100 writes are acknowledged. */
  async untilMoreWrites(): Promise<void> {
    const wanted = this.acknowledged + 100;
    await until('more acknowledged writes', async () => (this.acknowledged >= wanted ? true : null));
  }

  /**
   * Reduces the load during a wait that does not depend on it, such as a member's startup. Full load would use all CPUs
   * and prolong the wait.
   */
  async lightUntil(end: Promise<unknown>): Promise<void> {
    this.#lightUntil = end.catch(() => null);
    try {
      await end;
    } finally {
      this.#lightUntil = null;
    }
  }

  /** Stops the load without checking it. Otherwise it would keep running after a failed test. */
  async stop(): Promise<void> {
    this.#isRunning = false;
    await Promise.all(this.#running);
  }

  /** Stops the load and checks that all acknowledged writes are present. */
  async verify(): Promise<void> {
    await this.stop();
    assert.ok(this.acknowledged > 0, 'no write was acknowledged');
    assert.ok(this.#reads > 0, 'no read was answered');
    for (let writer = 0; writer < WRITERS; writer++) {
      const acknowledged = this.#acknowledged[writer]!;
      const item = await this.#client.get(this.#keyOf(writer));
      const found = Number(item?.value ?? 0);
      assert.ok(found >= acknowledged, `writer ${writer}: ${acknowledged} was acknowledged, ${found} is there`);
      assert.ok(found <= this.#attempted[writer]!, `writer ${writer}: ${found} is there and was never written`);
      // Each value is written once despite retries, so a higher version means that an idempotent request was applied
      // twice.
      assert.ok((item?.version ?? 0) <= found, `writer ${writer}: value ${found} after ${item?.version} writes`);
    }
  }

  async #write(writer: number): Promise<void> {
    while (this.#isRunning) {
      const next = ++this.#attempted[writer]!;
      try {
        await this.#client.put(this.#keyOf(writer), String(next));
        this.#acknowledged[writer] = next;
      } catch (error) {
        if (!(error instanceof QuorateError)) throw error;
      }
      await this.#rest();
    }
  }

  async #read(writer: number): Promise<void> {
    let last = 0;
    while (this.#isRunning) {
      const acknowledgedBefore = this.#acknowledged[writer]!;
      try {
        const found = Number((await this.#client.get(this.#keyOf(writer)))?.value ?? 0);
        this.#reads++;
        assert.ok(found >= acknowledgedBefore, `read ${found} after ${acknowledgedBefore} had been acknowledged`);
        assert.ok(found >= last, `read ${found} after ${last} had been read`);
        last = found;
      } catch (error) {
        if (!(error instanceof QuorateError)) throw error;
      }
      await this.#rest();
    }
  }

  async #rest(): Promise<void> {
    if (this.#lightUntil !== null) await Promise.race([this.#lightUntil, sleep(REST_MS)]);
  }

  #keyOf(writer: number): string {
    return `${this.#prefix}${writer}`;
  }
}
