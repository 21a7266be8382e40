import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { EventStream } from './event-stream.ts';

function start(t: TestContext, isAlive: (time: number) => boolean) {
  t.mock.timers.enable({ apis: ['setInterval'] });
  const asked: number[] = [];
  const body = new ReadableStream<Uint8Array>({
    start: (controller) => controller.enqueue(new TextEncoder().encode('event: progress\ndata: {}\n\n')),
  });
  const stream = new EventStream(body, async () => isAlive(asked.push(asked.length)));
  const passSeconds = async (seconds: number) => {
    for (let second = 0; second < seconds; second++) {
      t.mock.timers.tick(1_000);
      await setImmediate();
    }
  };
  return { stream, asked, passSeconds };
}

test('an idle stream probes the member, and ends if the probe fails', async (t) => {
  const { stream, asked, passSeconds } = start(t, (time) => time < 3);
  assert.equal((await stream.next())?.event, 'progress');
  const next = stream.next();
  await passSeconds(18);
  assert.equal(await next, null);
  assert.equal(asked.length, 3);
});

test('a stream that stays idle too long ends even if probes succeed', async (t) => {
  const { stream, passSeconds } = start(t, () => true);
  await stream.next();
  const next = stream.next();
  await passSeconds(48);
  assert.equal(await next, null);
});
