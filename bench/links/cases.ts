/** The cases of `bench links`. Clients are next to their member, and use etcd's JSON gateway. */
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Host } from '../faults/hosts.ts';
import { countDeviceWrites, countSyncs } from './disk-counters.ts';
import { type Links, limitInbound, limitOutbound } from './links.ts';

type Setup = {
  readonly quorate: string | null;
  readonly directory: string;
  readonly links: Links;
  /** The winner of the first election. */
  readonly leader: Host;
  readonly followers: readonly [Host, Host];
  readonly durationMs: number;
};

/** Formatted values by row title. */
export type Results = Record<string, string>;

const TIMEOUT_MS = 10_000;
const TRANSFER_TIMEOUT_MS = 60_000;
/** A member notices a longer round trip after ten pings. */
const ADAPTATION_MS = 12_000;
const HANDOVER_MS = 20_000;
const LEASE_SECONDS = 5;

export const CASES: Readonly<Record<string, (setup: Setup) => Promise<Results>>> = {
  reads: async ({ links, leader, followers: [follower], durationMs }) => {
    const roundTripMs = 100;
    links.roundTripMs = () => roundTripMs;
    await sleep(ADAPTATION_MS);
    const results: Results = {};
    for (const [role, host] of Object.entries({ 'a follower': follower, 'the leader': leader })) {
      for (const clients of [1, 16]) {
        const timesMs = await sample(clients, durationMs, () => read(host));
        const title = `median read on ${role}, concurrency ${clients}, in round trips of ${roundTripMs} ms`;
        results[title] = format(medianOf(timesMs) / roundTripMs, 1);
      }
    }
    return results;
  },
  bulk: async ({ links, leader, followers, durationMs }) => {
    links.roundTripMs = () => 40;
    for (const follower of followers) limitInbound(follower, 10);
    void sample(4, durationMs, () => put(leader, 'bulk', 1_000_000));
    const timesMs = await sample(1, durationMs, () => read(followers[0]));
    return { 'slowest follower read beside writes of 1 MB, at 10 Mbit/s': format(Math.max(...timesMs), 0, ' ms') };
  },
  leases: async ({ links, leader, followers: [follower], durationMs }) => {
    links.roundTripMs = (...ends) => (ends.includes(follower.address) ? 40 : 0);
    limitInbound(follower, 10);
    const ids = [1, 2, 3, 4, 5];
    for (const ID of ids) await mustSucceed(leader.call('lease/grant', { ID, TTL: LEASE_SECONDS }));
    const sessions = ids.map((id) => keepLease(follower, id, Math.max(durationMs, 2000 * LEASE_SECONDS)));
    for (let n = 0; n < 40; n++) await mustSucceed(put(leader, 'bulk', 500_000));
    const lost = (await Promise.all(sessions)).filter((isKept) => !isKept).length;
    return { 'sessions lost on a follower at 10 Mbit/s, in a burst of 20 MB': `${lost} of ${ids.length}` };
  },
  export: async ({ quorate, leader }) => {
    for (let n = 0; n < 50; n++) await mustSucceed(put(leader, `a/${n}`, 100_000));
    limitOutbound(leader, 8);
    const timeMs = await time(async () => {
      if (quorate === null)
        return leader.call('kv/range', { key: btoa('a/'), range_end: btoa('a0') }, TRANSFER_TIMEOUT_MS);
      const args = [quorate, 'export', 'a/', '--endpoints', leader.clientUrl];
      const [code] = await once(
        spawn(process.execPath, args, { stdio: 'ignore', timeout: TRANSFER_TIMEOUT_MS }),
        'exit',
      );
      return code === 0;
    });
    return { 'export of 5 MB at 8 Mbit/s (etcd: one range)': format(timeMs / 1000, 1, ' s') };
  },
  'distant-leader': async ({ links, leader, followers, durationMs }) => {
    links.roundTripMs = (...ends) => (ends.includes(leader.address) ? 80 : 2);
    await sample(1, ADAPTATION_MS + HANDOVER_MS, () => put(followers[0], 'key', 100));
    const timesMs = await Promise.all(followers.map((host) => sample(1, durationMs, () => put(host, 'key', 100))));
    return {
      'median put through two near members, 80 ms from the elected leader': format(medianOf(timesMs.flat()), 0, ' ms'),
    };
  },
  cost: async ({ directory, links, leader, followers, durationMs }) => {
    const intervalMs = 100;
    const puts = durationMs / intervalMs;
    const write = async (): Promise<void> => {
      links.peerBytes = 0;
      for (let n = 0; n < puts; n++) await Promise.all([mustSucceed(put(leader, `key${n}`, 1000)), sleep(intervalMs)]);
    };
    const syncs = await countSyncs(leader.member.pid!, write);
    const device = await countDeviceWrites(directory, write);
    const copies = puts * (1 + followers.length);
    return {
      'peer traffic per put, at ten puts of 1 KB per second': format(links.peerBytes / puts / 1000, 1, ' KB'),
      "the leader's syncs per put": format(syncs / puts, 1),
      'disk writes per put and member':
        device === null
          ? 'unknown: set TMPDIR to a directory on a block device'
          : `${format(device.requests / copies, 1)}, with ${format(device.bytes / copies / 1000, 1, ' KB')}`,
    };
  },
};

function read(host: Host): Promise<object | null> {
  return host.call('kv/range', { key: btoa('key') }, TIMEOUT_MS);
}

function put(host: Host, key: string, sizeBytes: number): Promise<object | null> {
  return host.call('kv/put', { key: btoa(key), value: randomBytes(sizeBytes).toString('base64') }, TIMEOUT_MS);
}

async function mustSucceed(request: Promise<object | null>): Promise<void> {
  if ((await request) === null) throw new Error('a write to the leader failed: check that this machine is idle');
}

/** Like etcd's Go client, renews after a third of the TTL, and gives up after a whole TTL without a response. */
async function keepLease(host: Host, ID: number, durationMs: number): Promise<boolean> {
  const intervalMs = Math.round((1000 * LEASE_SECONDS) / 3);
  for (const endMs = performance.now() + durationMs; performance.now() < endMs; await sleep(intervalMs)) {
    const response = await host.call<{ result?: { TTL?: string } }>('lease/keepalive', { ID }, 2 * intervalMs);
    if (!(Number(response?.result?.TTL) > 0)) return false;
  }
  return true;
}

/** Returns the latencies. Random pauses keep the clients from falling into step with the server's rounds. */
async function sample(clients: number, durationMs: number, request: () => Promise<unknown>): Promise<number[]> {
  const timesMs: number[] = [];
  const endMs = performance.now() + durationMs;
  const repeat = async (): Promise<void> => {
    while (performance.now() < endMs) {
      await sleep(400 * Math.random());
      timesMs.push(await time(request));
    }
  };
  await Promise.all(Array.from({ length: clients }, repeat));
  return timesMs;
}

/** A request that fails takes forever. */
async function time(request: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  return (await request()) ? performance.now() - startMs : Number.POSITIVE_INFINITY;
}

function medianOf(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)]!;
}

function format(value: number, digits: number, unit = ''): string {
  return Number.isFinite(value) ? value.toFixed(digits) + unit : 'fails';
}
