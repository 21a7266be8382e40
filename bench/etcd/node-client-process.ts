/** A Node.js application: `node-client-process.ts CLIENT URL`. It runs one round for each message of its parent. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { setTimeout } from 'node:timers/promises';
import type { Etcd3 } from 'etcd3';
import { Random } from '../../test/simulation/random.ts';
import { Latencies } from '../latencies.ts';
import { VALUE_BYTES } from './loads.ts';

export type NodeClient = 'nodeFetch' | 'fetch' | 'etcd3';
export type RoundRequest = {
  readonly operation: 'put' | 'get' | 'refresh' | 'increment' | 'mixed';
  readonly callers: number;
  readonly durationMs: number;
};
/** Its response is the number of HTTP requests per waiter, or null for a client without a lock queue. */
export type LockRequest = { readonly waiters: number };
export type RoundReport = {
  readonly calls: number;
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly clientCpuUsPerRequest: number;
};

type Store = {
  put(key: string, value: string): Promise<unknown>;
  delete(key: string): Promise<unknown>;
  /** Writes a missing key, or else reads it, in one transaction. */
  create(key: string, value: string): Promise<unknown>;
  get(key: string): Promise<string | null | undefined>;
  /** Writes an expiring key and restarts its TTL, without adding a lease. */
  refresh(key: string): Promise<unknown>;
  /** Adds 1 to the one counter that all callers share. */
  increment(): Promise<unknown>;
  /** Acquires and releases one lock. The lock of `etcd3` does not wait. */
  lock?(): Promise<unknown>;
};

const COUNTER = 'counter';
const KEY_COUNT = 100;
const TTL_SECONDS = 600;
const VALUE = 'v'.repeat(VALUE_BYTES);
const MIXED_KEY_COUNT = 1000;
const LONGEST_PAUSE_MS = 10;
/** From 16 bytes to 8 KiB, evenly spread on a logarithmic scale. */
const MIXED_VALUES = Array.from({ length: 37 }, (_, step) => 'v'.repeat(16 * 2 ** (step / 4)));
const REQUEST_CHANNELS = ['undici:request:create', 'http.client.request.created'];

const random = new Random('node client');

/** Loads only the measured client, as an application does. */
async function connect(name: NodeClient, url: string): Promise<Store> {
  if (name === 'etcd3') {
    const { Etcd3 } = await import('etcd3');
    const client = new Etcd3({ hosts: url });
    return {
      put: (key, value) => client.put(key).value(value).exec(),
      delete: (key) => client.delete().key(key).exec(),
      create: (key, value) =>
        client.if(key, 'Version', '==', 0).then(client.put(key).value(value)).else(client.get(key)).commit(),
      get: (key) => client.get(key).string(),
      refresh: await refreshOnEtcd(client),
      increment: () => incrementOnEtcd(client),
    };
  }
  const { compare, createClient, operation, withLock } = await import('../../client/index.ts');
  const fetch = name === 'nodeFetch' ? (await import('../../client/node/index.ts')).nodeFetch() : undefined;
  const client = createClient({ endpoints: [url], fetch });
  return {
    put: (key, value) => client.put(key, value),
    delete: (key) => client.delete(key),
    create: (key, value) =>
      client.txn({ if: [compare.absent(key)], then: [operation.put(key, value)], else: [operation.get(key)] }),
    get: async (key) => (await client.get(key))?.value,
    refresh: (key) => client.put(key, VALUE, { ttlSeconds: TTL_SECONDS }),
    increment: () => client.increment(COUNTER),
    lock: () => withLock(client, 'locks/one', () => undefined),
  };
}

/** The fastest compare-and-put loop: a failed transaction returns the new value, which saves a read. */
async function incrementOnEtcd(client: Etcd3): Promise<void> {
  for (let [seen] = (await client.get(COUNTER).exec()).kvs; ;) {
    const { succeeded, responses } = await client
      .if(COUNTER, 'Mod', '==', seen?.mod_revision ?? 0)
      .then(client.put(COUNTER).value(Number(seen?.value.toString() ?? 0) + 1))
      .else(client.get(COUNTER))
      .commit();
    if (succeeded) return;
    [seen] = responses[0]!.response_range.kvs;
  }
}

/** `etcd3` has no such call, so this takes the same three steps: read the key's lease, renew it, and write. */
async function refreshOnEtcd(client: Etcd3): Promise<Store['refresh']> {
  const stream = await client.leaseClient.leaseKeepAlive();
  // etcd responds to the keep-alives of a stream in order.
  const waiting: (() => void)[] = [];
  stream.on('data', () => waiting.shift()!());
  return async (key) => {
    let lease = (await client.get(key).exec()).kvs[0]!.lease;
    if (lease === '0') lease = (await client.leaseClient.leaseGrant({ TTL: TTL_SECONDS })).ID;
    else {
      stream.write({ ID: lease });
      await new Promise<void>((resolve) => waiting.push(resolve));
    }
    await client.put(key).value(VALUE).lease(lease).exec();
  };
}

/** 60% gets, 25% puts, 10% transactions and 5% deletes. */
function callAtRandom(store: Store): Promise<unknown> {
  const [key, percent] = [`mixed/${random.below(MIXED_KEY_COUNT)}`, random.below(100)];
  if (percent < 60) return store.get(key);
  if (percent < 95) return store[percent < 85 ? 'put' : 'create'](key, random.pick(MIXED_VALUES));
  return store.delete(key);
}

async function countLockRequests({ lock }: Store, { waiters }: LockRequest): Promise<number | null> {
  if (lock === undefined) return null;
  let requests = 0;
  const count = () => requests++;
  for (const channel of REQUEST_CHANNELS) subscribe(channel, count);
  await Promise.all(Array.from({ length: waiters }, lock));
  for (const channel of REQUEST_CHANNELS) unsubscribe(channel, count);
  return requests / waiters;
}

async function runRound(store: Store, { operation, callers, durationMs }: RoundRequest): Promise<RoundReport> {
  const latencies = new Latencies();
  const [startMs, cpuBefore] = [performance.now(), process.cpuUsage()];
  let calls = 0;
  const callRepeatedly = async (): Promise<void> => {
    for (let sentMs = performance.now(); sentMs - startMs < durationMs; sentMs = performance.now()) {
      const key = `key-${calls++ % KEY_COUNT}`;
      if (operation === 'mixed') await callAtRandom(store);
      else if (operation !== 'get') await store[operation](key, VALUE);
      else if ((await store.get(key)) !== VALUE) throw new Error(`${key} does not have the value that was written`);
      latencies.add(performance.now() - sentMs);
      if (operation === 'mixed') await setTimeout(random.integer(1, LONGEST_PAUSE_MS));
    }
  };
  await Promise.all(Array.from({ length: callers }, callRepeatedly));
  const { user, system } = process.cpuUsage(cpuBefore);
  return {
    calls,
    perSecond: (calls * 1000) / (performance.now() - startMs),
    p50Ms: latencies.percentileMs(0.5),
    p99Ms: latencies.percentileMs(0.99),
    clientCpuUsPerRequest: (user + system) / calls,
  };
}

const store = await connect(process.argv[2] as NodeClient, process.argv[3]!);
await Promise.all(Array.from({ length: KEY_COUNT }, (_, n) => store.put(`key-${n}`, VALUE)));
process.on('message', (request: RoundRequest | LockRequest) => {
  const running = 'waiters' in request ? countLockRequests(store, request) : runRound(store, request);
  void running.then((report) => process.send!({ report }));
});
process.on('disconnect', () => process.exit());
