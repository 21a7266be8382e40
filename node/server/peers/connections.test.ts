import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../../../test/harness/manual-clock.ts';
import type { Network, NetworkEvents } from '../../transport/types.ts';
import { silentObserver } from '../api/observer.ts';
import { Connections, type ConnectionsDependencies } from './connections.ts';

const ignore = (): void => {};
const idle: ConnectionsDependencies = {
  clusterId: '1',
  self: 2,
  incarnation: 'i',
  network: { start: async () => {}, close: async () => {}, peers: () => [] },
  raft: {
    term: 4,
    leader: 0,
    campaign: ignore,
    forgetLeader: ignore,
    reportReachable: ignore,
    reportUnreachable: ignore,
  },
  // Only handshakes use the guard, and the fake network makes none.
  forks: {} as ConnectionsDependencies['forks'],
  calls: { disconnected: ignore },
  clock: new ManualClock(),
  random: () => 0,
  observer: silentObserver,
  options: {
    peerAddress: '10.0.0.3:2380',
    clientUrl: '',
    version: '',
    timing: { heartbeatIntervalMs: 100, electionTimeoutMs: 1000 },
  },
  events: {
    frame: ignore,
    receiving: ignore,
    snapshotOffered: () => assert.fail(),
    connected: ignore,
    refused: ignore,
  },
  schedule: ignore,
};

async function warningsOf(listed: string, peerAddress = idle.options.peerAddress): Promise<unknown[]> {
  const logged: unknown[] = [];
  const connections = new Connections({
    ...idle,
    options: { ...idle.options, peerAddress },
    observer: { ...silentObserver, log: (_level, event, fields) => void logged.push({ event, ...fields }) },
  });
  const members = [{ id: 2, name: 'm2', peerAddress: listed, incarnation: 'i' }];
  await connections.open({ configIndex: 1, lastMemberId: 2, members, voters: [2], leaving: null });
  return logged;
}

test("a member logs a warning if its address differs from the membership's", async () => {
  assert.deepEqual(await warningsOf('10.0.0.3:2380'), []);
  const [{ event, listed, advertised, remedy }] = (await warningsOf('10.0.0.2:2380')) as [Record<string, string>];
  assert.deepEqual([event, listed, advertised], ['own_address_differs', '10.0.0.2:2380', '10.0.0.3:2380']);
  assert.match(remedy!, /member update 2 --peer-urls=http:\/\/10\.0\.0\.3:2380/);
});

test('another spelling of the listed IPv6 address causes no warning', async () => {
  assert.deepEqual(await warningsOf('[FD00:0::0e5f]:2380', '[fd00::e5f]:2380'), []);
  assert.equal((await warningsOf('[fd00::0e5f]:2381', '[fd00::e5f]:2380')).length, 1);
  assert.equal((await warningsOf('[fe80::1%eth0]:2380', '[fe80::1%eth1]:2380')).length, 1);
});

/** A started member and the campaigns that it begins, none of which succeeds. */
async function started() {
  const clock = new ManualClock();
  const campaigns: string[] = [];
  const raft = { ...idle.raft, campaign: (reason: string) => campaigns.push(reason) };
  const reported = Promise.withResolvers<NetworkEvents>();
  const start: Network['start'] = async (_hello, events) => reported.resolve(events);
  await new Connections({ ...idle, network: { ...idle.network, start }, raft, clock }).open(null);
  const connect = (await reported.promise).connected as (peer: number) => void;
  return { clock, raft, campaigns, connect };
}

test('a newly started member campaigns repeatedly until its election timeout takes over', async () => {
  const { clock, campaigns, connect } = await started();
  clock.advance(5000);
  connect(1);
  clock.advance(99);
  assert.deepEqual(campaigns, []);
  clock.advance(5000);
  assert.deepEqual(
    campaigns,
    Array.from({ length: 10 }, () => 'Start'),
  );
  connect(1);
  clock.advance(5000);
  assert.equal(campaigns.length, 10);
});

test('early campaigns stop once there is a leader or a new term', async () => {
  for (const change of [{ leader: 1 }, { term: 5 }]) {
    const { clock, raft, campaigns, connect } = await started();
    connect(1);
    clock.advance(100);
    Object.assign(raft, change);
    clock.advance(5000);
    assert.deepEqual(campaigns, ['Start']);
  }
});
