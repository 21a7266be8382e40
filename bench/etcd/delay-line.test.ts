import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { test } from 'node:test';
import { freePorts } from '../../test/harness/free-ports.ts';
import { openDelayLine } from './delay-line.ts';

const DELAY_MS = 25;

test('bytes come back in their order, and no sooner than after the delay of both ways', async (t) => {
  const echo = createServer((socket) => socket.on('error', () => {}).pipe(socket));
  await once(echo.listen(0, '127.0.0.1'), 'listening');
  t.after(() => echo.close());
  const port = await freePorts(1);
  const line = await openDelayLine(port, (echo.address() as AddressInfo).port, DELAY_MS);
  t.after(line.close);
  const sent = Buffer.from(Uint32Array.from({ length: 100_000 }, (_, n) => n).buffer);
  const socket = connect(port, '127.0.0.1');
  const sentMs = performance.now();
  socket.write(sent);
  let received = Buffer.alloc(0);
  for await (const chunk of socket) {
    // A timer may fire a millisecond early.
    assert.ok(performance.now() - sentMs >= 2 * (DELAY_MS - 2));
    received = Buffer.concat([received, chunk as Buffer]);
    if (received.length >= sent.length) break;
  }
  assert.deepEqual(received, sent);
});
