/**
 * A test member in a child process that can be killed. It reads its peer as a line of JSON, and prints its own `Peer`.
 */
import { createInterface } from 'node:readline';
import { createTcpNetwork } from '../network.ts';
import type { Peer } from '../types.ts';
import { call, helloOf, timing } from './members.ts';

const ignore = (): void => {};
const network = createTcpNetwork({
  listen: { host: '127.0.0.1', port: 0 },
  tls: null,
  sendQueueLimitBytes: 1_000_000,
  maxFrameBytes: 1_000_000,
  snapshotBytesPerSecond: 1_000_000,
  ...timing,
  log: ignore,
});
await network.start(helloOf(2), {
  frame: ignore,
  receiving: ignore,
  connected: (peer) => network.send(peer, call(1)),
  disconnected: ignore,
  refused: ignore,
  snapshotOffered: () => Promise.resolve(null),
});
createInterface({ input: process.stdin }).once('line', (line) => {
  network.setPeers([JSON.parse(line) as Peer], 2);
  const self: Peer = { id: 2, address: network.address(), incarnation: 'incarnation-2' };
  process.stdout.write(`${JSON.stringify(self)}\n`);
});
