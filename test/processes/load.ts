/**
 * Writers and readers that run while a test breaks things. They check that nothing acknowledged is lost, and that no
 * linearizable read goes back.
 */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, QuorateError } from '../../client/index.ts';
import { until } from '../harness/until.ts';

const WRITERS = 6;
/** How long each writer and reader rests between two requests while the load is light. */
const REST_MS = 250;

export class Load {
  readonly #client: Client;
  readonly #prefix: string;
  readonly #acknowledged: number[] = Array.from({ length: WRITERS }, () => 0);
  readonly #attempted: number[] = Array.from({ length: WRITERS }, () => 0);
  readonly #running: Promise<void>[] = [];
  #isRunning = true;
  #reads = 0;
  /** Resolves when the load is to be full again; null while it is. */
  #lightUntil: Promise<unknown> | null = null;

  /**
   * @param client of all members; its writes carry idempotency keys and are retried on the next member
   * @param prefix of its keys, which no other load may have written
   */
  constructor(client: Client, prefix = 'load/') {
    this.#client = client;
    this.#prefix = prefix;
    for (let writer = 0; writer < WRITERS; writer++) this.#running.push(this.#write(writer), this.#read(writer));
  }

  /** How many writes of all writers together were acknowledged. */
  get acknowledged(): number {
    return this.#acknowledged.reduce((sum, count) => sum + count, 0);
  }

  /** Waits until another 100 writes are acknowledged. */
  async untilMoreWrites(): Promise<void> {
    const wanted = this.acknowledged + 100;
    await until('more acknowledged writes', async () => (this.acknowledged >= wanted ? true : null));
  }

  /**
   * Keeps the load light during a wait that no load changes, such as that for a member which still loads its code. A
   * full one would take all processors for as long, and make the wait longer.
   */
  async lightUntil(end: Promise<unknown>): Promise<void> {
    this.#lightUntil = end.catch(() => null);
    try {
      await end;
    } finally {
      this.#lightUntil = null;
    }
  }

  /** Ends the load without a check: after a failed test it would go on for as long as the process does. */
  async stop(): Promise<void> {
    this.#isRunning = false;
    await Promise.all(this.#running);
  }

  /** Ends the load and checks that everything acknowledged is there. */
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
      // Each value was written once, whatever was retried, so a higher version means that an idempotency key was
      // applied twice.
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
