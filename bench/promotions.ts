/**
 * `npm run bench -- promotions`: measures the bytes per request that reach V8's old generation. Only a full collection
 * frees them, so a data structure that keeps finished requests alive costs CPU time (see `TurnoverMap`).
 */
import { randomUUID } from 'node:crypto';
import { Agent, request } from 'node:http';
import type { EtcdClient } from './client/etcd-client.ts';
import { median } from './etcd/comparison.ts';
import { VALUE_BYTES } from './etcd/loads.ts';
import { leaderOf, type MemberProcess, urlOf } from './etcd/member-process.ts';
import { quorate } from './etcd/quorate.ts';
import { HeapReports } from './heap-reports.ts';
import { withEtcdClient } from './large/members.ts';
import { markdownTable } from './markdown-table.ts';

export const MAX_PROMOTED_BYTES = 1000;
const ROUNDS = 3;
const REQUESTS_PER_ROUND = 10_000;
const CLIENTS = 32;
const KEYS = 1000;
const VALUE = Buffer.alloc(VALUE_BYTES, 'v');

type Clients = { readonly member: MemberProcess; readonly agent: Agent; readonly grpc: EtcdClient };
type Send = (clients: Clients, key: string) => Promise<unknown>;

/** The gets read the keys that the puts wrote. */
const requests: Readonly<Record<string, Send>> = {
  'put over HTTP': (clients, key) => sendHttp(clients, key, VALUE),
  'get over HTTP': (clients, key) => sendHttp(clients, key),
  'put over gRPC': ({ grpc }, key) => grpc.put(key, VALUE),
  'get over gRPC': ({ grpc }, key) => grpc.range(key),
};

/** Prints the leader's figures, and returns a message for each request that promotes too much. */
export async function measurePromotions(): Promise<readonly string[]> {
  await using resources = new AsyncDisposableStack();
  const reports = new HeapReports();
  const cluster = await quorate.start({ nodeFlags: [reports.nodeFlag] });
  resources.defer(cluster.stop);
  const agent = resources.adopt(new Agent({ keepAlive: true }), (one) => one.destroy());
  const member = await leaderOf(cluster);

  const results: [name: string, bytes: number][] = [];
  await withEtcdClient(member, async (grpc) => {
    for (const [name, send] of Object.entries(requests)) {
      const measureRound = async (): Promise<number> => {
        const before = await reports.read(member);
        await sendRound((key) => send({ member, agent, grpc }, key));
        return ((await reports.read(member)).promotedBytes - before.promotedBytes) / REQUESTS_PER_ROUND;
      };
      await measureRound();
      const rounds: number[] = [];
      while (rounds.length < ROUNDS) rounds.push(await measureRound());
      results.push([name, Math.round(median(rounds))]);
    }
  });
  console.log(
    markdownTable(
      ['request', 'bytes promoted by the leader'],
      results.map((row) => row.map(String)),
    ),
  );
  return results
    .filter(([, bytes]) => bytes > MAX_PROMOTED_BYTES)
    .map(([name, bytes]) => `a ${name} promotes ${bytes} bytes`);
}

async function sendRound(send: (key: string) => Promise<unknown>): Promise<void> {
  let sent = 0;
  const runClient = async (): Promise<void> => {
    while (sent < REQUESTS_PER_ROUND) await send(`key-${sent++ % KEYS}`);
  };
  await Promise.all(Array.from({ length: CLIENTS }, runClient));
}

/** Gets a key, or puts a value with an idempotency key, as the JavaScript client does. */
function sendHttp({ member, agent }: Clients, key: string, value?: Buffer): Promise<void> {
  const put = value && { method: 'PUT', headers: { 'idempotency-key': randomUUID() } };
  return new Promise((resolve, reject) => {
    request(`${urlOf(member)}/v1/kv/${key}`, { agent, ...put }, (response) => {
      if (response.statusCode !== 200)
        reject(new Error(`the request for ${key} failed with status ${response.statusCode}`));
      response.resume().on('end', resolve);
    })
      .on('error', reject)
      .end(value);
  });
}
