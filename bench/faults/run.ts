/** One run of measure.ts, as a program inside private namespaces. It prints the share of their rate that clients got. */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../test/harness/until.ts';
import { FAULTS } from './faults.ts';
import { type Host, startHosts } from './hosts.ts';

export type Run = {
  readonly server: readonly string[];
  readonly directory: string;
  readonly role: 'leader' | 'follower';
  readonly fault: string;
  readonly durationMs: number;
};

type Status = { readonly leader: string; readonly header: { readonly member_id: string } };

const CLIENTS_PER_MEMBER = 2;
/** On a busy machine, three Node processes can take more than a minute to start. */
const START_TIMEOUT_MS = 5 * 60_000;
const INTERVAL_MS = 125;
const KEY = btoa('key');
const VALUE = randomBytes(2048).toString('base64');

const { server, directory, role, fault, durationMs } = JSON.parse(process.argv[2]!) as Run;
const hosts = await startHosts(server, directory);
for (const host of hosts) {
  const options = { timeoutMs: START_TIMEOUT_MS, describeState: async () => host.logTail };
  await until(`${server.join(' ')} to serve`, () => host.call('kv/put', { key: KEY }), options);
}
const leader = await until('a leader', findLeader);
const followers = hosts.filter((host) => host !== leader);
const faulty = role === 'leader' ? leader : followers[0]!;
const healthy = [leader, ...followers].filter((host) => host !== faulty);

void FAULTS[fault]!.inject(faulty, healthy);
let completed = 0;
const clients = healthy.flatMap((host) => Array.from({ length: CLIENTS_PER_MEMBER }, () => putAndRead(host)));
await sleep(durationMs / 2);
completed = 0;
await sleep(durationMs / 2);
console.log(completed / ((clients.length * durationMs) / 2 / INTERVAL_MS));
process.exit();

async function findLeader(): Promise<Host | undefined> {
  const statuses = await Promise.all(hosts.map((host) => host.call<Status>('maintenance/status')));
  return hosts[statuses.findIndex((status) => status !== null && status.leader === status.header.member_id)];
}

async function putAndRead(host: Host): Promise<never> {
  for (;;) {
    const interval = sleep(INTERVAL_MS);
    const isWritten = (await host.call('kv/put', { key: KEY, value: VALUE })) !== null;
    if (isWritten && (await host.call('kv/range', { key: KEY })) !== null) completed += 1;
    await interval;
  }
}
