/**
 * Watches that survive the failure of their member. As in etcd's clients, each watch resumes on the next member,
 * starting after the last revision that it saw.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { EtcdClient } from '../client/etcd-client.ts';
import { type WatchReply, WatchStream } from '../client/watch-stream.ts';
import type { MemberProcess } from '../etcd/member-process.ts';

const STREAMS = 10;
const RECONNECT_MS = 50;
/** A watch is live (caught up) if its last event arrived within this time. Slower events were read from history. */
const LIVE_MS = 1000;

type Watch = {
  readonly id: number;
  readonly key: string;
  nextRevision: bigint;
  /** The version of the key in the last event. */
  version: number;
  isLive: boolean;
};

export class ReturningWatches {
  readonly #watches: readonly Watch[];
  readonly #members: readonly MemberProcess[];
  readonly #clients = new Set<EtcdClient>();
  #longestDelayMs = 0;
  #fault: Error | null = null;
  #isClosed = false;

  /**
   * @param keys the key of each watch
   * @param members all watches start on the first member
   */
  constructor(keys: readonly string[], members: readonly MemberProcess[]) {
    this.#members = members;
    this.#watches = keys.map((key, n) => ({ id: n + 1, key, nextRevision: 0n, version: 0, isLive: false }));
    for (let stream = 0; stream < STREAMS; stream++) {
      const group = this.#watches.filter(({ id }) => id % STREAMS === stream);
      void this.#serve(group, 0);
    }
  }

  /** Whether all watches have been created. A watch created after a put would miss it. */
  get areCreated(): boolean {
    return this.#watches.every(({ nextRevision }) => nextRevision > 0n);
  }

  /**
   * The number of watches that receive events in real time.
   * @throws Error if a watch missed an event or received one twice
   */
  get live(): number {
    if (this.#fault !== null) throw this.#fault;
    return this.#watches.filter(({ isLive }) => isLive).length;
  }

  /** The longest time from sending a put until its watch received the event. */
  get longestDelayMs(): number {
    return this.#longestDelayMs;
  }

  /**
   * Resets the statistics: a watch counts as live only after its next event, and only new events count toward the
   * delay.
   */
  forgetLive(): void {
    this.#longestDelayMs = 0;
    for (const watch of this.#watches) watch.isLive = false;
  }

  /**
   * Describes a watch that has not seen the last put of its key, or returns null if all have.
   * @param versions the current version of each key
   */
  behind(versions: ReadonlyMap<string, number>): string | null {
    if (this.#fault !== null) throw this.#fault;
    const late = this.#watches.find(({ key, version }) => version !== (versions.get(key) ?? 0));
    return late === undefined
      ? null
      : `the watch on ${late.key} is at version ${late.version}, expected ${versions.get(late.key)}`;
  }

  close(): void {
    this.#isClosed = true;
    for (const client of this.#clients) client.close();
  }

  async #serve(group: readonly Watch[], turn: number): Promise<void> {
    if (this.#isClosed) return;
    const next = (): void => void sleep(RECONNECT_MS).then(() => this.#serve(group, turn + 1));
    const client = await EtcdClient.connect(this.#members[turn % this.#members.length]!).catch(() => null);
    if (client === null) return next();
    this.#clients.add(client);
    const stream = new WatchStream(
      client,
      (reply) => this.#take(reply),
      () => {
        this.#clients.delete(client);
        client.close();
        next();
      },
    );
    for (const { id, key, nextRevision } of group)
      stream.watch(id, { key: Buffer.from(key), start_revision: nextRevision });
  }

  #take({ header, watch_id, created, canceled, cancel_reason, events }: WatchReply): void {
    const watch = this.#watches[Number(watch_id) - 1]!;
    if (canceled) this.#fault = new Error(`the watch on ${watch.key} was canceled: ${cancel_reason}`);
    if (created && watch.nextRevision === 0n) watch.nextRevision = header.revision + 1n;
    for (const { kv } of events) {
      if (Number(kv.version) !== watch.version + 1) {
        this.#fault = new Error(`the watch on ${watch.key} received version ${kv.version} after ${watch.version}`);
      }
      watch.version = Number(kv.version);
      watch.nextRevision = kv.mod_revision + 1n;
      const delayMs = performance.now() - kv.value.readDoubleLE();
      watch.isLive = delayMs < LIVE_MS;
      this.#longestDelayMs = Math.max(this.#longestDelayMs, delayMs);
    }
  }
}

/** A value for a watched key, which contains the time at which it was sent. */
export function valueSentNow(bytes: number): Buffer {
  const value = Buffer.alloc(bytes);
  value.writeDoubleLE(performance.now());
  return value;
}
