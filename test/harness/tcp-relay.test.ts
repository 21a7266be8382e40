// @test {"suite": "core"}

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { ManualClock } from './manual-clock.ts';
import { TcpRelay } from './tcp-relay.ts';
import { until } from './until.ts';

type End = { readonly socket: Socket; received: string; error: string | null };

function record(t: TestContext, socket: Socket): End {
  const end: End = { socket, received: '', error: null };
  socket.on('data', (chunk: Buffer) => {
    end.received += chunk.toString();
  });
  socket.on('error', (error: NodeJS.ErrnoException) => {
    end.error = error.code ?? error.message;
  });
  t.after(() => socket.destroy());
  return end;
}

async function setUp(t: TestContext) {
  const listener = createServer();
  await once(listener.listen(0, '127.0.0.1'), 'listening');
  const clock = new ManualClock();
  const relay = await TcpRelay.open((listener.address() as AddressInfo).port, { clock });
  t.after(async () => {
    listener.close();
    await relay.close();
  });
  const dial = async (): Promise<{ client: End; server: End }> => {
    const client = record(t, connect({ port: relay.port, host: '127.0.0.1', noDelay: true }));
    const [socket] = (await once(listener, 'connection')) as [Socket];
    return { client, server: record(t, socket) };
  };
  const { client, server } = await dial();
  /** Resolves when the relay has read the text. */
  const send = async (text: string): Promise<void> => {
    const before = relay.chunkCount;
    client.socket.write(text);
    await until(() => relay.chunkCount > before);
  };
  return { clock, relay, client, server, dial, send };
}

test('each chunk is delayed from its own arrival, so delays do not add up', async (t) => {
  const { clock, relay, client, server, send } = await setUp(t);
  relay.delayMs = 25;
  await send('a');
  clock.advance(10);
  await send('b');
  assert.deepEqual(clock.delaysMs, [15]);
  clock.advance(15);
  await until(() => server.received === 'a');
  assert.deepEqual(clock.delaysMs, [10]);
  clock.advance(10);
  await until(() => server.received === 'ab');

  server.socket.write('c');
  await until(() => clock.delaysMs.includes(25));
  assert.equal(client.received, '');
  clock.advance(25);
  await until(() => client.received === 'c');
});

test('removing the delay does not reorder data', async (t) => {
  const { clock, relay, server, send } = await setUp(t);
  relay.delayMs = 25;
  await send('a');
  relay.delayMs = 0;
  await send('b');
  clock.advance(25);
  await until(() => server.received.length === 2);
  assert.equal(server.received, 'ab');
});

test('limited bandwidth makes each chunk wait for the previous one', async (t) => {
  const { clock, relay, server, send } = await setUp(t);
  relay.uploadBytesPerMs = 1;
  await send('ab');
  await send('cde');
  clock.advance(2);
  await until(() => server.received === 'ab');
  assert.deepEqual(clock.delaysMs, [3]);
});

test('a large transfer arrives complete and in order before the FIN', async (t) => {
  const { client, server } = await setUp(t);
  const text = Array.from({ length: 1_000_000 }, (_, n) => n).join();
  client.socket.end(text);
  await once(server.socket, 'end');
  assert.ok(server.received === text);
});

test('a partition holds back data and the FIN, and healing delivers both', async (t) => {
  const { relay, client, server, dial, send } = await setUp(t);
  relay.partition();
  await send('a');
  client.socket.end('b');
  // Connecting takes more trips through the relay than the data would have needed.
  await dial();
  assert.deepEqual([server.received, server.socket.readableEnded], ['', false]);
  relay.heal();
  await once(server.socket, 'end');
  assert.equal(server.received, 'ab');
});

test('the byte limit resets both ends, once', async (t) => {
  const { relay, client, server, dial, send } = await setUp(t);
  relay.resetAfterBytes = 3;
  await send('ab');
  await until(() => server.received === 'ab');
  await send('c');
  await until(() => client.socket.closed && server.socket.closed);
  assert.deepEqual([server.received, client.error, server.error], ['ab', 'ECONNRESET', 'ECONNRESET']);
  const next = await dial();
  next.client.socket.write('defg');
  await until(() => next.server.received === 'defg');
});

test('a black hole drops the traffic of open connections only', async (t) => {
  const { relay, server, dial, send } = await setUp(t);
  relay.blackhole();
  await send('lost');
  const next = await dial();
  next.client.socket.write('delivered');
  await until(() => next.server.received === 'delivered');
  assert.deepEqual([server.received, server.socket.closed], ['', false]);
});
