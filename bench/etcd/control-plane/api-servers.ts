/** Sends the requests that kube-apiservers send, over one connection per member, and verifies the responses. */
import { keyAfter } from '../../../node/store/keys/key-range.ts';
import { until } from '../../../test/harness/until.ts';
import { type EtcdClient, endOf, type RangeReply } from '../../client/etcd-client.ts';
import { type WatchReply, WatchStream } from '../../client/watch-stream.ts';
import { makeValue } from '../../large/store/values.ts';
import { Latencies } from '../../latencies.ts';
import { ALL_PREFIXES, EVENT_BYTES, eventKey } from './objects.ts';

/** The page size of client-go's pager. */
const PAGE_KEYS = 500;
/** As in kube-apiserver, the events of a period share a lease. */
const LEASE_REUSE_MS = 5000;
/** Kubernetes keeps events for an hour. This TTL makes them expire during the run. */
const EVENT_TTL_SECONDS = 30;

export class ApiServers {
  writeLatencies: Latencies = new Latencies();
  /** The times from sending a write until its event arrives. */
  watchDelays: Latencies = new Latencies();
  /** The revision of the last acknowledged write. */
  revision = 0n;
  readonly #clients: readonly EtcdClient[];
  readonly #modRevisions = new Map<string, bigint>();
  #requests = 0;
  #events = 0;
  #eventLease: Promise<bigint> = Promise.resolve(0n);
  #leaseGrantedMs = Number.NEGATIVE_INFINITY;
  #undeliveredWrites = 0;
  #watchFailure: string | null = null;

  constructor(clients: readonly EtcdClient[]) {
    this.#clients = clients;
  }

  /** Lists and then watches every resource type, with one stream per type. */
  async start(): Promise<void> {
    for (const prefix of ALL_PREFIXES) {
      const { header, kvs } = await this.#nextClient().range(prefix, { range_end: endOf(prefix), keys_only: true });
      for (const { key, mod_revision } of kvs) this.#modRevisions.set(key.toString(), mod_revision);
      this.revision = header.revision;
    }
    for (const prefix of ALL_PREFIXES) {
      new WatchStream(this.#nextClient(), (reply) => this.#received(reply)).watch(1, {
        key: Buffer.from(prefix),
        range_end: endOf(prefix),
        start_revision: this.revision + 1n,
        prev_kv: true,
      });
    }
  }

  resetLatencies(): void {
    this.writeLatencies = new Latencies();
    this.watchDelays = new Latencies();
  }

  /** Updates of one key must not overlap. */
  async update(key: string, bytes: number): Promise<void> {
    this.#modRevisions.set(key, await this.#write(key, bytes, this.#modRevisions.get(key)!, 0n));
  }

  async createEvent(): Promise<void> {
    const n = this.#events++;
    if (performance.now() >= this.#leaseGrantedMs + LEASE_REUSE_MS) {
      this.#leaseGrantedMs = performance.now();
      this.#eventLease = this.#nextClient().grantLease(EVENT_TTL_SECONDS);
    }
    await this.#write(eventKey(n, this.revision), EVENT_BYTES, 0n, await this.#eventLease);
  }

  /** Reads all pages of a prefix at the revision of the first page. */
  async list(prefix: string): Promise<void> {
    const client = this.#nextClient();
    const request = { range_end: endOf(prefix), limit: PAGE_KEYS };
    let page: RangeReply = await client.range(prefix, request);
    const { count, header } = page;
    let listed = page.kvs.length;
    while (page.more) {
      page = await client.range(keyAfter(page.kvs.at(-1)!.key), { ...request, revision: header.revision });
      listed += page.kvs.length;
    }
    if (listed !== Number(count)) throw new Error(`a list of ${prefix} returned ${listed} of ${count} keys`);
  }

  compact(revision: bigint): Promise<void> {
    return this.#nextClient().compact(revision);
  }

  /** @throws Error unless every write has produced one event */
  async verifyWatches(): Promise<void> {
    await until('all watch events', async () => {
      if (this.#watchFailure !== null) throw new Error(this.#watchFailure);
      return this.#undeliveredWrites === 0 ? true : null;
    });
  }

  async #write(key: string, bytes: number, modRevision: bigint, lease: bigint): Promise<bigint> {
    const value = Buffer.from(makeValue(this.#requests, bytes));
    const sentMs = performance.now();
    value.writeDoubleLE(sentMs);
    this.#undeliveredWrites += 1;
    this.revision = await this.#nextClient().compareAndPut(key, modRevision, value, lease);
    this.writeLatencies.add(performance.now() - sentMs);
    return this.revision;
  }

  #received({ events, canceled, cancel_reason }: WatchReply): void {
    if (canceled) this.#watchFailure = `a watch was canceled: ${cancel_reason || 'its revision was compacted'}`;
    for (const { kv, prev_kv } of events) {
      if (kv.version !== 1n && !prev_kv) this.#watchFailure = `event ${kv.mod_revision} has no previous value`;
      const isDelete = kv.version === 0n;
      if (isDelete) continue;
      this.#undeliveredWrites -= 1;
      this.watchDelays.add(performance.now() - kv.value.readDoubleLE());
    }
  }

  #nextClient(): EtcdClient {
    return this.#clients[this.#requests++ % this.#clients.length]!;
  }
}
