/** One run of measure.ts, as a program inside private namespaces. It prints its `Outcome` as JSON. */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../test/harness/until.ts';
import { FAULTS } from './faults.ts';
import { compareLeader, type FinalLeader } from './final-leader.ts';
import { findLeader, type Host, startHosts } from './hosts.ts';

export type Run = {
  readonly server: readonly string[];
  readonly directory: string;
  readonly role: 'leader' | 'follower';
  readonly fault: string;
  readonly durationMs: number;
};

export type Outcome = {
  /** The share of their rate that the clients got. */
  readonly share: number;
  readonly leader: FinalLeader;
};

const CLIENTS_PER_MEMBER = 2;
const INTERVAL_MS = 125;
const KEY = btoa('key');
const VALUE = randomBytes(2048).toString('base64');

const { server, directory, role, fault, durationMs } = JSON.parse(process.argv[2]!) as Run;
const hosts = await startHosts(server, directory);
const leader = await findLeader(hosts);
const followers = hosts.filter((host) => host !== leader);
const faulty = role === 'leader' ? leader : followers[0]!;
const healthy = [leader, ...followers].filter((host) => host !== faulty);
const firstLeaderId = (await until("the leader's ID", () => leader.readStatus())).header.member_id;

void FAULTS[fault]!.inject(faulty, healthy);
let completed = 0;
const clients = healthy.flatMap((host) => Array.from({ length: CLIENTS_PER_MEMBER }, () => putAndRead(host)));
await sleep(durationMs / 2);
completed = 0;
await sleep(durationMs / 2);
const share = completed / ((clients.length * durationMs) / 2 / INTERVAL_MS);
const statuses = await Promise.all(healthy.map((host) => host.readStatus()));
console.log(JSON.stringify({ share, leader: compareLeader(firstLeaderId, statuses) } satisfies Outcome));
process.exit();

async function putAndRead(host: Host): Promise<never> {
  for (;;) {
    const interval = sleep(INTERVAL_MS);
    const isWritten = (await host.call('kv/put', { key: KEY, value: VALUE })) !== null;
    if (isWritten && (await host.call('kv/range', { key: KEY })) !== null) completed += 1;
    await interval;
  }
}
