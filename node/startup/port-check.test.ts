import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { test } from 'node:test';
import { freePorts } from '../../test/harness/free-ports.ts';
import type { HostPort } from '../transport/address.ts';
import { assertCanListen } from './port-check.ts';

type Ports = { listenClient: HostPort | { path: string }; listenPeer: HostPort; listenHealth: HostPort | null };

function check({ listenClient, listenPeer, listenHealth }: Ports): Promise<void> {
  const client = [{ flag: '--listen-client', at: listenClient, security: 'Plain', serves: 'All' } as const];
  return assertCanListen({
    listeners: { client, peer: [{ flag: '--listen-peer', at: listenPeer, security: 'Plain' }], metrics: [] },
    listenHealth,
  });
}

test('two listeners on the same address are rejected, however the address is written', async () => {
  const port = await freePorts(2);
  const free = { host: '127.0.0.1', port: port + 1 };
  const pairs = [
    ['127.0.0.1', '127.0.0.1'],
    ['127.0.0.1', '127.1'],
  ];
  // macOS lets a wildcard address and a specific one share a port.
  if (process.platform === 'linux') pairs.push(['127.0.0.1', '0.0.0.0'], ['0.0.0.0', '127.0.0.1']);
  for (const [one, other] of pairs) {
    const [first, second] = [one!, other!].map((host) => ({ host, port }));
    const reported = new RegExp(
      `^--listen-peer: '${other}:${port}' is already used by --listen-client: choose another port$`,
    );
    await assert.rejects(check({ listenClient: first!, listenPeer: second!, listenHealth: null }), {
      name: 'ConfigError',
      message: reported,
    });
    await assert.rejects(check({ listenClient: first!, listenPeer: free, listenHealth: second! }), {
      message: /^--listen-health: .* is already used by --listen-client/,
    });
  }
});

test('a port in use is reported as such, and all other ports are released', async () => {
  const port = await freePorts(3);
  const [first, second, third] = [0, 1, 2].map((more) => ({ host: '127.0.0.1', port: port + more }));
  const all = { listenClient: first!, listenPeer: second!, listenHealth: third! };
  await using taken = createServer().listen(third!.port, '127.0.0.1');
  await once(taken, 'listening');
  const inUse = new RegExp(`^cannot listen on 127.0.0.1:${port + 2}: the port is in use.* --listen-health$`);
  await assert.rejects(check(all), { message: inUse });
  await assert.rejects(check({ ...all, listenPeer: third! }), { message: /in use.* --listen-peer$/ });
  await taken[Symbol.asyncDispose]();
  await check(all);
  await check(all);
});

test('a connection during the port check does not block startup', async () => {
  const port = await freePorts(2);
  let isOver = false;
  let dialled: Socket | null = null;
  const dial = (): void => {
    if (isOver) return;
    dialled = connect(port, '127.0.0.1')
      .on('error', () => {})
      .on('close', () => setTimeout(dial, 1));
    dialled.end('hello');
  };
  dial();
  try {
    // Names are resolved while the ports are open, so the connection is established by then.
    const [listenClient, listenPeer] = [0, 1].map((more) => ({ host: 'localhost', port: port + more }));
    for (let n = 0; n < 40; n += 1)
      await check({ listenClient: listenClient!, listenPeer: listenPeer!, listenHealth: null });
  } finally {
    isOver = true;
    dialled!.destroy();
  }
});
